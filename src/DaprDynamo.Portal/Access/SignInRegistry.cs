using System.Security.Claims;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Tracks active sign-ins on the server, so that ending one also revokes copies of its cookie and closes its pages and streams. A sign-in
/// ends on sign-out, on expiry, or when the same browser signs in again. Each is persisted as an empty file whose modification time is the
/// expiry, so a restart neither ends a sign-in nor revives one.
/// </summary>
internal sealed class SignInRegistry
{
    /// <summary>The type of the claim that holds a sign-in's unique ID.</summary>
    internal const string SignInIdClaimType = "sign-in";

    private const string FileExtension = ".sign-in";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, DateTimeOffset> _expiries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CancellationTokenSource> _cancellationBySignInId = new(StringComparer.Ordinal);
    private readonly string? _folder;
    private readonly TimeProvider _time;
    private readonly ILogger<SignInRegistry> _logger;

    /// <summary>Loads the sign-ins that were persisted before a restart.</summary>
    public SignInRegistry(CookieStateDirectory folder, TimeProvider time, ILogger<SignInRegistry> logger)
    {
        _folder = folder.Path;
        _time = time;
        _logger = logger;
        foreach (var file in _folder is null ? [] : new DirectoryInfo(_folder).GetFiles("*" + FileExtension))
        {
            _expiries[Path.GetFileNameWithoutExtension(file.Name)] = file.LastWriteTimeUtc;
        }
    }

    /// <summary>Records a new sign-in.</summary>
    internal void RegisterSignIn(ClaimsPrincipal user, DateTimeOffset expiry)
    {
        lock (_lock)
        {
            Save(IdOf(user)!, expiry);
        }
    }

    /// <summary>Ends a user's sign-in, and completes when its streams have been cancelled.</summary>
    internal Task EndAsync(ClaimsPrincipal user)
    {
        lock (_lock)
        {
            return IdOf(user) is { } id ? RemoveAsync(id) : Task.CompletedTask;
        }
    }

    /// <summary>Ends the sign-ins that have expired.</summary>
    internal Task EndExpiredAsync()
    {
        lock (_lock)
        {
            var now = _time.GetUtcNow();
            var expired = _expiries.Where(existing => existing.Value <= now).Select(existing => existing.Key).ToList();
            return Task.WhenAll(expired.Select(RemoveAsync));
        }
    }

    /// <summary>
    /// Returns a cancellation token that is cancelled when the user's sign-in ends. For a caller that uses a bearer token, it is never
    /// cancelled.
    /// </summary>
    internal CancellationToken GetSignInCancellationToken(ClaimsPrincipal user)
    {
        if (IdOf(user) is not { } id)
        {
            return CancellationToken.None;
        }

        lock (_lock)
        {
            if (!_expiries.ContainsKey(id))
            {
                return new CancellationToken(canceled: true);
            }

            if (!_cancellationBySignInId.TryGetValue(id, out var signal))
            {
                signal = new CancellationTokenSource();
                _cancellationBySignInId[id] = signal;
            }

            return signal.Token;
        }
    }

    /// <summary>
    /// Whether the user's sign-in is still registered, meaning that it has not been ended. This does not check its expiry time.
    /// </summary>
    internal bool Contains(ClaimsPrincipal user)
    {
        lock (_lock)
        {
            return IdOf(user) is { } id && _expiries.ContainsKey(id);
        }
    }

    /// <summary>Extends a sign-in, unless it has been ended.</summary>
    internal void Extend(ClaimsPrincipal user, DateTimeOffset expiry)
    {
        lock (_lock)
        {
            if (IdOf(user) is { } id && _expiries.TryGetValue(id, out var existing) && expiry > existing)
            {
                Save(id, expiry);
            }
        }
    }

    /// <summary>Returns whether the user's sign-in is active and unexpired. Always true for a caller that sends a bearer token.</summary>
    internal bool IsActive(ClaimsPrincipal user)
    {
        lock (_lock)
        {
            return IdOf(user) is not { } id || (_expiries.TryGetValue(id, out var expiry) && _time.GetUtcNow() < expiry);
        }
    }

    private static string? IdOf(ClaimsPrincipal user) => user.FindFirst(SignInIdClaimType)?.Value;

    private void Save(string id, DateTimeOffset expiry)
    {
        _expiries[id] = expiry;
        WriteOrDeleteSignInFile(id, path =>
        {
            File.Create(path).Dispose();
            File.SetLastWriteTimeUtc(path, expiry.UtcDateTime);
        });
    }

    private Task RemoveAsync(string id)
    {
        _expiries.Remove(id);
        _cancellationBySignInId.Remove(id, out var signal);

        // Cancel the sign-in's streams with CancelAsync, which runs the callbacks on another thread and therefore outside the lock.
        var cancellation = signal?.CancelAsync() ?? Task.CompletedTask;
        WriteOrDeleteSignInFile(id, File.Delete);
        return cancellation;
    }

    private void WriteOrDeleteSignInFile(string id, Action<string> change)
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
