using Dapr.DurableTask.Protobuf;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.TestKit.Workflows;

public static class DamagedWorkflows
{
    private static readonly List<IGrouping<WorkflowId, KeyValuePair<string, RawJson>>> Instances =
        [.. RecordedWorkflows.Load(RecordedWorkflows.DotNet).Keys.GroupBy(stored => ((WorkflowKey)DaprKey.Parse(stored.Key)!).Instance)];

    /// <summary>Returns a recorded instance in which some values are missing, truncated, corrupt, misplaced or unknown.</summary>
    public static (WorkflowId Id, Dictionary<string, RawJson?> Keys) Create(Random random)
    {
        ArgumentNullException.ThrowIfNull(random);
        var instance = Instances[random.Next(Instances.Count)];
        var intact = instance.ToArray();
        var keys = instance.ToDictionary(stored => stored.Key, stored => (RawJson?)stored.Value, StringComparer.Ordinal);
        foreach (var (key, value) in random.GetItems(intact, random.Next(1, 8)))
        {
            var bytes = StateValue.Decode(value).ToArray();
            keys[key] = random.Next(8) switch
            {
                0 when key != instance.Key.MetadataKey => null,
                1 => StateValue.Encode(bytes.AsMemory(0, random.Next(bytes.Length + 1))),
                2 => intact[random.Next(intact.Length)].Value,
                3 => new RawJson("""{"an":"edit"}"""u8.ToArray()),

                // A timestamp, and an empty message in field 99.
                4 => StateValue.Encode(new byte[] { 0x12, 0x02, 0x08, 0x01, 0x9A, 0x06, 0x00 }),
                5 => TestWorkflow.ToStored(new HistoryEvent
                {
                    Timestamp = new() { Seconds = random.NextInt64(-1, 300_000_000_000), Nanos = random.Next(-5, 5) },
                    TimerCreated = new() { FireAt = new() { Seconds = random.NextInt64() } },
                }),
                _ => StateValue.Encode(bytes.Select(octet => random.Next(bytes.Length) < 2 ? (byte)random.Next(256) : octet).ToArray()),
            };
        }

        return (instance.Key, keys);
    }
}
