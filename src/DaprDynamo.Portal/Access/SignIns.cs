using System.Security.Claims;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Knows which sign-ins have not ended: by sign-out, by time, or because somebody signed in anew with the same browser. What one allows ends with
/// it, also for copies of its cookie, open pages and hub connections. Each has an empty file that is dated to its end, so that a restart neither
/// ends a sign-in nor brings one back.
/// </summary>
internal sealed class SignIns
{
    /// <summary>The claim that tells one sign-in from another of the same user.</summary>
    internal const string Claim = "sign-in";

    private const string FileExtension = ".sign-in";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, DateTimeOffset> _ends = new(StringComparer.Ordinal);
    private readonly string? _folder;
    private readonly TimeProvider _time;
    private readonly ILogger<SignIns> _logger;

    /// <summary>Finds those of before a restart.</summary>
    public SignIns(CookieFolder folder, TimeProvider time, ILogger<SignIns> logger)
    {
        (_folder, _time, _logger) = (folder.Path, time, logger);
        foreach (var file in _folder is null ? [] : new DirectoryInfo(_folder).GetFiles("*" + FileExtension))
        {
            _ends[Path.GetFileNameWithoutExtension(file.Name)] = file.LastWriteTimeUtc;
        }
    }

    /// <summary>Takes note of a new one, and forgets those that are over.</summary>
    internal void Begin(ClaimsPrincipal user, DateTimeOffset end)
    {
        lock (_lock)
        {
            foreach (var (id, _) in _ends.Where(known => known.Value < _time.GetUtcNow()).ToList())
            {
                Forget(id);
            }

            Keep(IdOf(user)!, end);
        }
    }

    /// <summary>Ends a user's sign-in.</summary>
    internal void End(ClaimsPrincipal user)
    {
        lock (_lock)
        {
            if (IdOf(user) is { } id)
            {
                Forget(id);
            }
        }
    }

    /// <summary>Whether the sign-in that a cookie stands for has not ended. It lasts as long as its latest cookie: that is renewed while it is used.</summary>
    internal bool Contains(ClaimsPrincipal user, DateTimeOffset end)
    {
        lock (_lock)
        {
            if (IdOf(user) is not { } id || !_ends.TryGetValue(id, out var known))
            {
                return false;
            }

            if (end > known)
            {
                Keep(id, end);
            }

            return true;
        }
    }

    /// <summary>Whether a user may go on with a page or a connection; always so for one who did not sign in, but shows a token.</summary>
    internal bool IsCurrent(ClaimsPrincipal user)
    {
        lock (_lock)
        {
            return IdOf(user) is not { } id || (_ends.TryGetValue(id, out var end) && _time.GetUtcNow() < end);
        }
    }

    private static string? IdOf(ClaimsPrincipal user) => user.FindFirst(Claim)?.Value;

    private void Keep(string id, DateTimeOffset end)
    {
        _ends[id] = end;
        ChangeFile(id, path =>
        {
            File.Create(path).Dispose();
            File.SetLastWriteTimeUtc(path, end.UtcDateTime);
        });
    }

    private void Forget(string id)
    {
        _ends.Remove(id);
        ChangeFile(id, File.Delete);
    }

    private void ChangeFile(string id, Action<string> change)
    {
        try
        {
            if (_folder is not null)
            {
                change(Path.Combine(_folder, id + FileExtension));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _logger.LogWarning(
                "Failed to save a sign-in or sign-out, so the portal may forget it after a restart. "
                + "Check that Portal:DataDirectory is writable. {Failure}",
                failure.Message);
        }
    }
}
