namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>The mistakes that the latest reload of a host's tokens has found. No message quotes a secret.</summary>
public sealed class SecretErrors
{
    private volatile IReadOnlyList<string> _all = [];

    /// <summary>One message for each file, client or edit that is not in effect.</summary>
    public IReadOnlyList<string> All { get => _all; internal set => _all = value; }
}
