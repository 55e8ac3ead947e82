using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Workflows;

/// <summary>What Dapr's HTTP API has reported for an instance.</summary>
public sealed record ReportedWorkflow(
    string Id, string Name, string Status, string? Input, string? Output, string? CustomStatus, string? Error);

/// <summary>
/// The keys that a real sidecar has stored for the sample's <c>OrderWorkflow</c>, with what its API reported. <c>DaprWorkflowTests</c>
/// records them.
/// </summary>
public sealed record RecordedWorkflows(IReadOnlyList<ReportedWorkflow> Reports, IReadOnlyDictionary<string, RawJson> Keys)
{
    public const string DotNet = "dotnet";
    public const string JavaScript = "javascript";

    private static readonly JsonSerializerOptions Options = new(JsonSerializerOptions.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = ApiJson.Encoder,
    };

    public static WorkflowId IdOf(string instanceId) => new(new(StateSidecar.AppId, "default"), instanceId);

    public static RecordedWorkflows Load(string sdk) =>
        JsonSerializer.Deserialize<RecordedWorkflows>(File.ReadAllBytes(PathOf(sdk)), Options)!;

    public void Save(string sdk) => File.WriteAllText(PathOf(sdk), JsonSerializer.Serialize(this, Options) + "\n");

    /// <summary>Returns the same instances in the packed layout.</summary>
    public RecordedWorkflows Pack() => this with
    {
        Keys = new WorkflowPacker().Pack(Keys.Select(stored => KeyValuePair.Create(stored.Key, (RawJson?)stored.Value)))
            .ToDictionary(write => write.Key, write => write.Value!.Value),
    };

    public FakeStateSource AddTo(FakeStateSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        source.Apply(Keys.Select(stored => KeyValuePair.Create(stored.Key, (RawJson?)stored.Value)));
        return source;
    }

    private static string PathOf(string sdk) =>
        Path.Combine(Programs.RepositoryRoot, "tests", "support", "DaprDynamo.TestKit", "Workflows", $"{sdk}.json");
}
