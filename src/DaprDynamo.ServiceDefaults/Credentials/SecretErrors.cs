using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>The mistakes that the latest load of a host's tokens has found. No message quotes a secret.</summary>
public sealed class SecretErrors
{
    private volatile IReadOnlyList<string> _all = [];

    /// <summary>One message for each file, client or edit that is not in effect.</summary>
    public IReadOnlyList<string> All { get => _all; internal set => _all = value; }

    /// <summary>Records the mistakes at startup, so that they are known before the first reload.</summary>
    /// <param name="configuration">The configuration, which knows the files that were skipped.</param>
    /// <param name="skippedParts">Why the host has left out other parts, such as clients.</param>
    public void RecordStartup(IConfiguration configuration, IEnumerable<string> skippedParts) =>
        _all = [.. SecretFiles.ListErrorsIn(configuration), .. skippedParts];
}
