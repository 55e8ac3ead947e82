using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>A host's current tokens.</summary>
/// <typeparam name="TOptions">The host's settings.</typeparam>
public interface IHostTokens<in TOptions>
{
    /// <summary>Whether some of the host's routes have no token, so that they are open to anyone unless a fault closes them.</summary>
    bool HasRoutesWithoutToken { get; }

    /// <summary>Whether <see cref="Apply"/> takes the setting with this name. All others keep their values from startup.</summary>
    bool Reloads(string setting);

    /// <summary>Starts to use the tokens in valid settings. It never rejects the settings with which the host has started.</summary>
    /// <param name="options">The bound settings.</param>
    /// <param name="configuration">Their source, which also has the named sections that could not be bound.</param>
    /// <param name="hasSkippedClients">Whether a skipped file may hold clients that the settings lack.</param>
    TokenUpdate Apply(TOptions options, IConfiguration configuration, bool hasSkippedClients);

    /// <summary>
    /// Receives the faults of each load. While there is one, the host must close its routes that have no token, unless it allows anonymous
    /// access: the fault may be the reason why they have none.
    /// </summary>
    void SetFaults(IReadOnlyList<string> faults);
}

/// <summary>The result of a load of tokens.</summary>
/// <param name="Rejection">Why nothing has changed; null if the settings were applied.</param>
/// <param name="SkippedParts">Why clients were left out of settings that were applied.</param>
public sealed record TokenUpdate(string? Rejection, IReadOnlyList<string> SkippedParts)
{
    /// <summary>Creates the result of an edit that has changed nothing.</summary>
    public static TokenUpdate Rejected(string reason) => new(reason, SkippedParts: []);
}
