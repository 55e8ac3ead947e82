namespace DaprDynamo.Tool.Settings;

/// <summary>The content of the tool's settings file. Null means that a setting is not saved.</summary>
/// <param name="Address">The addresses of nodes or portals, with commas between them.</param>
/// <param name="ApiToken">The nodes' <c>Dynamo:ApiToken</c>, or the portal's token where the address is the portal's.</param>
/// <param name="ClusterToken">The nodes' <c>Dynamo:ClusterToken</c>.</param>
internal sealed record SavedSettings(string? Address = null, string? ApiToken = null, string? ClusterToken = null)
{
    // Override ToString, because the one that the compiler generates for a C# record would print the tokens.
    public override string ToString() => $"{nameof(SavedSettings)} of {Address}";
}
