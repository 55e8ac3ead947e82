namespace DaprDynamo.TestKit.Processes;

/// <summary>The unusual settings of a <see cref="DaprApplication"/>.</summary>
public sealed record DaprOptions
{
    public IReadOnlyList<string> SidecarArguments { get; init; } = [];

    public IReadOnlyDictionary<string, string> SidecarVariables { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether the sidecar signs workflow histories. That needs mutual TLS, and therefore Dapr's Sentry.</summary>
    public bool SignsHistories { get; init; }
}
