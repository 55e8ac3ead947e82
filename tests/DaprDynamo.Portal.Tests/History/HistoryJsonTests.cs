using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

public sealed class HistoryJsonTests
{
    // Entries as release 0.3.0 stores them, shortened to the portal's own types. Never change them: a rename must keep reading them.
    private const string StoredActivity = """
        [{"NodeId":"node-1","CoveredSeconds":5,
          "Counters":{"Operations":{"get":{"Count":9,"Failures":1,"Latencies":[2,8,50,1],"Rejected":2,"ErrorsByStatus":{"401":2,"504":1}}},
            "Repairs":{"read":3},"Hedges":4,"Forwards":5,"FallbackWrites":6,"HintsDelivered":7,"ReadsWithSiblings":8,
            "BatchOperations":9,"FailedBatchOperations":1},
          "Gauges":{"HintsPending":1,"LiveKeys":2,"Tombstones":3,"SizeBytes":4,"Conflicts":5,"OpenWatches":6}}]
        """;

    private const string StoredSnapshot = """
        {"Cluster":{"Members":{"Epoch":7},"Error":"down","ErrorSince":"2026-01-02T03:04:05+00:00",
           "Nodes":{"node-1":{"Address":{"Name":"node-1","Uri":"http://node-1/"},"Feed":"Lost","FeedSince":"2026-01-02T03:04:05+00:00",
             "Error":"refused","EventsError":"refused","Stats":{"Version":"0.3.0"},"EventsDropped":1,"UntracedRequestCount":2}},
           "Safety":{"node-1":{"Conditions":"c","Stop":{"NeedsMoreNodes":true},"IsUnsupported":true}}},
         "Health":{"Level":"AtRisk","Reasons":[{"Text":"t","Href":"h"}],"Safety":{"Headline":"h","Detail":"d"},
           "ConditionalWriteOutages":[{"Headline":"h","Detail":"d"}]},
         "Metrics":{"Requests":[1,null],"P99Ms":[2],"Keys":[3],"Conflicts":[4],"ErrorRate":[0.5],"OldNodeIds":["node-2"]},
         "Hot":{"Keys":[{"Name":"k","PerSecond":1,"MaxErrorPerSecond":2,"Share":0.5}],"Prefixes":[],"Callers":[],"WindowSeconds":60,
           "UnreportedNodeIds":["node-2"]}}
        """;

    [Theory]
    [InlineData(typeof(NodeStep[]), StoredActivity)]
    [InlineData(typeof(PortalSnapshot), StoredSnapshot)]
    [InlineData(typeof(TracePart[]), """[{"NodeId":"node-1","Request":{"Key":"k","DetailedStatus":"ConditionFailed","HttpStatus":412}}]""")]
    [InlineData(typeof(ClusterEvent), """{"NodeId":"node-1","Payload":{"kind":"health","NodeId":"node-2","IsSuspect":true}}""")]
    [InlineData(typeof(UnknownInterval), """{"NodeId":"node-1","From":"2026-01-02T03:04:05+00:00","To":"2026-01-02T03:04:06+00:00"}""")]
    public void Entry_of_schema_version_1_loses_no_value(Type type, string json)
    {
        var value = JsonSerializer.Deserialize(json, type, HistoryJson.Options);

        var written = JsonSerializer.SerializeToNode(value, type, HistoryJson.Options);

        Assert.Empty(ValuesOf(InCurrentForm(JsonNode.Parse(json))).Except(ValuesOf(written)));
    }

    [Fact]
    public void Request_of_an_earlier_portal_has_its_exact_status()
    {
        const string stored = """{"Status":"AlreadyExists","DetailedStatus":"ConditionFailed"}""";

        Assert.Equal(RequestStatus.ConditionFailed, JsonSerializer.Deserialize<RequestEvent>(stored, HistoryJson.Options)!.Status);
    }

    [Fact]
    public void Problem_and_reason_of_an_earlier_portal_get_steps()
    {
        const string stored = $$"""{"Kind":"{{ClusterProblemKinds.MemberDown}}","Remedy":"Start it. Or run 'daprdynamo remove a'."}""";
        RemedyStep[] steps = [new("Start it."), new("Or run 'daprdynamo remove a'.") { Command = "daprdynamo remove a" }];

        var problem = JsonSerializer.Deserialize<ClusterProblem>(stored, HistoryJson.Options)!;
        var reason = JsonSerializer.Deserialize<HealthReason>($$"""{"Remedy":"{{problem.Remedy}}"}""", HistoryJson.Options)!;

        Assert.Equal(MemberCondition.NotResponding, problem.Condition);
        Assert.Equal(steps, problem.Steps);
        Assert.Equal(steps, reason.Steps);
    }

    [Fact]
    public void Forwarded_trace_survives_a_round_trip()
    {
        var reports = TestRequests.Forwarded().NodeReports.ToArray();
        var row = reports[1].Request with { Status = RequestStatus.LeftOut, Key = "a\u202E\0<b>" };
        reports[0] = reports[0] with { Request = reports[0].Request with { Operation = "batch", Caller = "shop", Rows = [row] } };
        reports[1] = reports[1] with { Request = WholeRequests.RejectedTransaction() };

        Assert.Equivalent(reports, HistoryJson.Decode<TracePart[]>(HistoryJson.Encode(reports)), strict: true);
    }

    [Fact]
    public void Entries_from_before_the_details_of_transactions_have_none()
    {
        var step = JsonSerializer.Deserialize<NodeStep[]>(StoredActivity, HistoryJson.Options)![0];
        var snapshot = JsonSerializer.Deserialize<PortalSnapshot>(StoredSnapshot, HistoryJson.Options)!;

        Assert.Empty(ActivityCounters.Sum([step.Counters, step.Counters]).Aborts);
        Assert.Empty(snapshot.Hot.Contended);
    }

    // A property without a public setter would be taken for a computed one, and would silently be missing from the history.
    [Fact]
    public void Every_property_with_its_own_value_is_stored()
    {
        var types = new HashSet<Type>();
        Array.ForEach(
            [typeof(PortalSnapshot), typeof(RingResponse), typeof(NodeStep), typeof(TracePart), typeof(ClusterEvent), typeof(Incident)],
            Visit);

        var missing =
            from type in types
            let info = HistoryJson.Options.GetTypeInfo(type)
            where info.Kind == JsonTypeInfoKind.Object && !type.IsGenericType
            from property in type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            where type.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic) is not null
            where !info.Properties.Any(stored => property.Equals(stored.AttributeProvider))
            where !HistoryJson.StoredElsewhere.Contains((type, property.Name))
            select $"{type.Name}.{property.Name}";
        Assert.Empty(missing);

        void Visit(Type type)
        {
            var isNew = types.Add(type);
            if (isNew)
            {
                var info = HistoryJson.Options.GetTypeInfo(type);
                var parts = info.Properties.Select(property => property.PropertyType).Append(info.ElementType)
                    .Concat(info.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? []);
                parts.OfType<Type>().ToList().ForEach(Visit);
            }
        }
    }

    /// <summary>Moves each request's exact status, and each node's verdict on stopping, to where it is stored today.</summary>
    internal static JsonNode? InCurrentForm(JsonNode? stored)
    {
        if (stored is JsonObject request && request["DetailedStatus"] is { } exact)
        {
            request.Remove("DetailedStatus");
            request["Status"] = exact;
        }

        if (stored is JsonObject cluster && cluster["Nodes"] is JsonObject nodes && cluster["Safety"] is JsonObject verdicts)
        {
            cluster.Remove("Safety");
            foreach (var (nodeId, verdict) in verdicts)
            {
                nodes[nodeId]!["Stats"]!["Stop"] = verdict!["Stop"]!.DeepClone();
            }
        }

        foreach (var child in stored switch { JsonObject o => o.Select(each => each.Value), JsonArray items => items, _ => [] })
        {
            InCurrentForm(child);
        }

        return stored;
    }

    internal static IEnumerable<string> ValuesOf(JsonNode? node) => node switch
    {
        JsonObject properties => properties.SelectMany(property => ValuesOf(property.Value)),
        JsonArray items => items.SelectMany(ValuesOf),
        null => [],
        _ => [$"{node.GetPath()} = {node}"],
    };
}
