using System.Security.Claims;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Tracks active sign-ins on the server, so that ending one also revokes copies of its cookie and closes its pages and streams. A sign-in
/// ends on sign-out, on expiry, or when the same browser signs in again. Each is persisted in <see cref="SignInFiles"/>, so a restart
/// neither ends a sign-in nor revives one.
/// </summary>
internal sealed class SignInRegistry
{
    /// <summary>The type of the claim that holds a sign-in's unique ID.</summary>
    internal const string SignInIdClaimType = "sign-in";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, DateTimeOffset> _expiries;
    private readonly Dictionary<string, CancellationTokenSource> _cancellationBySignInId = new(StringComparer.Ordinal);
    private readonly SignInFiles _files;
    private readonly TokenValidator _tokens;
    private readonly TimeProvider _time;

    /// <summary>Loads the sign-ins that were persisted before a restart.</summary>
    public SignInRegistry(CookieStateDirectory folder, TokenValidator tokens, TimeProvider time, ILogger<SignInRegistry> logger)
    {
        _files = new SignInFiles(folder.Path, time, logger);
        _expiries = _files.Load();
        _tokens = tokens;
        _time = time;
    }

    /// <summary>Records a new sign-in.</summary>
    internal Task RegisterSignInAsync(ClaimsPrincipal user, DateTimeOffset expiry)
    {
        lock (_lock)
        {
            SetExpiry(IdOf(user)!, expiry);
        }

        return _files.SaveAsync();
    }

    /// <summary>Ends a user's sign-in, and completes when its streams have been cancelled.</summary>
    internal Task EndAsync(ClaimsPrincipal user)
    {
        Task cancellation;
        lock (_lock)
        {
            cancellation = IdOf(user) is { } id ? RemoveAsync(id) : Task.CompletedTask;
        }

        return Task.WhenAll(cancellation, _files.SaveAsync());
    }

    /// <summary>Ends the sign-ins that have expired.</summary>
    internal Task EndExpiredAsync()
    {
        Task cancellation;
        lock (_lock)
        {
            var now = _time.GetUtcNow();
            var expired = _expiries.Where(existing => existing.Value <= now).Select(existing => existing.Key).ToList();
            cancellation = Task.WhenAll(expired.Select(RemoveAsync));
        }

        return Task.WhenAll(cancellation, _files.SaveAsync());
    }

    /// <summary>Returns a cancellation token that is cancelled when the user's sign-in ends, or the user's token is revoked.</summary>
    internal CancellationToken GetSignInCancellationToken(ClaimsPrincipal user)
    {
        var revocation = _tokens.RevocationOf(user);
        if (IdOf(user) is not { } id)
        {
            return revocation;
        }

        lock (_lock)
        {
            if (!_expiries.ContainsKey(id))
            {
                return new CancellationToken(canceled: true);
            }

            if (!_cancellationBySignInId.TryGetValue(id, out var signal))
            {
                signal = CancellationTokenSource.CreateLinkedTokenSource(revocation);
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
    internal Task ExtendAsync(ClaimsPrincipal user, DateTimeOffset expiry)
    {
        lock (_lock)
        {
            if (IdOf(user) is { } id && _expiries.TryGetValue(id, out var existing) && expiry > existing)
            {
                SetExpiry(id, expiry);
            }
        }

        return _files.SaveAsync();
    }

    /// <summary>Returns whether the user's token, if any, is still accepted, and the user's sign-in, if any, has not ended.</summary>
    internal bool IsActive(ClaimsPrincipal user)
    {
        if (_tokens.RevocationOf(user).IsCancellationRequested)
        {
            return false;
        }

        lock (_lock)
        {
            return IdOf(user) is not { } id || (_expiries.TryGetValue(id, out var expiry) && _time.GetUtcNow() < expiry);
        }
    }

    private static string? IdOf(ClaimsPrincipal user) => user.FindFirst(SignInIdClaimType)?.Value;

    private void SetExpiry(string id, DateTimeOffset expiry)
    {
        _expiries[id] = expiry;
        _files.Record(id, expiry);
    }

    private Task RemoveAsync(string id)
    {
        _expiries.Remove(id);
        _files.Record(id, expiry: null);
        _cancellationBySignInId.Remove(id, out var signal);
        return signal is null ? Task.CompletedTask : CancelAndDisposeAsync(signal);
    }

    // CancelAsync runs the callbacks on another thread, and therefore outside the lock.
    private static async Task CancelAndDisposeAsync(CancellationTokenSource signal)
    {
        await signal.CancelAsync();
        signal.Dispose();
    }
}
