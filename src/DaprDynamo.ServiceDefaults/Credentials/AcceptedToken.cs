using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>A token as the settings define it.</summary>
/// <param name="Setting">The configuration key, such as <c>Dynamo:AcceptedApiTokens:0</c>.</param>
/// <param name="Secret">The value; empty if the setting is not set.</param>
/// <param name="Grant">What the token permits.</param>
public readonly record struct TokenDefinition<TGrant>(string Setting, string Secret, TGrant Grant)
{
    /// <summary>Returns the setting only, so that the secret cannot end up in a log.</summary>
    public override string ToString() => Setting;
}

/// <summary>One value that a host accepts as a token. It survives reloads, and records its use so that an operator can retire it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and requests may use it after the token is revoked.")]
public sealed class AcceptedToken<TGrant>
    where TGrant : class
{
    private const long RecordingIntervalMs = 1000;

    private readonly CancellationTokenSource _revoked = new();
    private readonly string _fingerprint;
    private volatile Definition _definition;
    private volatile LastUse? _lastUse;
    private int _openCount;

    internal AcceptedToken(TokenDefinition<TGrant> definition)
    {
        Secret = definition.Secret;
        _fingerprint = TokenFingerprint.Of(definition.Secret);
        _definition = new(definition.Setting, definition.Grant);
    }

    /// <summary>The value.</summary>
    public string Secret { get; }

    /// <summary>The configuration key that defines the value now.</summary>
    public string Setting => _definition.Setting;

    /// <summary>What the token permits now.</summary>
    public TGrant Grant => _definition.Grant;

    /// <summary>Is cancelled when the value is no longer accepted, or has lost rights. Whatever it has opened must then end.</summary>
    public CancellationToken Revoked => _revoked.Token;

    /// <summary>Records a use. It names the caller at most once a second, because naming allocates.</summary>
    public void RecordUse<TState>(TState state, Func<TState, string> nameCaller)
    {
        var now = Environment.TickCount64;
        if (_lastUse is not { } last || now - last.TickMs >= RecordingIntervalMs)
        {
            _lastUse = new(now, nameCaller(state));
        }
    }

    /// <summary>Counts a watch or a link that was opened with this value, until the result is disposed.</summary>
    public IDisposable CountAsOpen()
    {
        Interlocked.Increment(ref _openCount);
        return new OpenUse(this);
    }

    internal void Redefine(TokenDefinition<TGrant> definition) => _definition = new(definition.Setting, definition.Grant);

    // The callbacks run on the thread pool, so that one slow watcher does not delay the reload.
    internal void Revoke() => _ = _revoked.CancelAsync();

    internal TokenUsage ReadUsage()
    {
        var last = _lastUse;
        return new TokenUsage
        {
            Setting = Setting,
            Fingerprint = _fingerprint,
            IdleSeconds = (Environment.TickCount64 - last?.TickMs) / 1000,
            LastCaller = last?.Caller,
            OpenConnections = Volatile.Read(ref _openCount),
        };
    }

    private sealed record Definition(string Setting, TGrant Grant);

    private sealed record LastUse(long TickMs, string Caller);

    private sealed class OpenUse(AcceptedToken<TGrant> token) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref token._openCount);
    }
}
