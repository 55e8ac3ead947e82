using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.History.Upgrades;

/// <summary>Converts the history entries of earlier portals while they are read, so that pages know only today's form.</summary>
internal static partial class OldEntries
{
    /// <summary>Adds the conversions that concern a type to its JSON contract.</summary>
    internal static void AddConversions(JsonTypeInfo type)
    {
        if (type.Type == typeof(RequestEvent))
        {
            // Portals up to 0.7.0 stored an approximation as the status, and the exact one in this later property.
            var exact = type.CreateJsonPropertyInfo(typeof(RequestStatus), "DetailedStatus");
            exact.Set = SetterOf(type, nameof(RequestEvent.Status));
            type.Properties.Add(exact);
        }
        else if (type.Type == typeof(ClusterSnapshot))
        {
            // Portals before 0.7.0 stored each node's verdict on stopping in this property, which follows the nodes.
            var safety = type.CreateJsonPropertyInfo(typeof(Dictionary<string, StoredVerdict>), "Safety");
            safety.Set = (cluster, verdicts) => SetterOf(type, nameof(ClusterSnapshot.Nodes))(
                cluster, AddVerdicts(((ClusterSnapshot)cluster).Nodes, (Dictionary<string, StoredVerdict>)verdicts!));
            type.Properties.Add(safety);
        }
        else if (type.Type == typeof(HealthReason))
        {
            type.OnDeserialized = reason => AddSteps(type, (HealthReason)reason);
        }
        else if (type.Type == typeof(ClusterProblem))
        {
            type.OnDeserialized = problem => AddStepsAndCondition(type, (ClusterProblem)problem);
        }
    }

    private static void AddSteps(JsonTypeInfo type, HealthReason reason)
    {
        if (reason.Steps is null or [])
        {
            SetterOf(type, nameof(reason.Steps))(reason, ParseRemedy(reason.Remedy));
        }
    }

    private static ImmutableSortedDictionary<string, NodeSnapshot> AddVerdicts(
        ImmutableSortedDictionary<string, NodeSnapshot> nodes, Dictionary<string, StoredVerdict> verdicts) => nodes.SetItems(
        from node in nodes
        where node.Value.Stats is { Stop: null } && verdicts.ContainsKey(node.Key)
        select KeyValuePair.Create(node.Key, node.Value with { Stats = node.Value.Stats! with { Stop = verdicts[node.Key].Stop } }));

    /// <summary>Before 0.7.0, a problem had only its remedy and its kind.</summary>
    private static void AddStepsAndCondition(JsonTypeInfo type, ClusterProblem problem)
    {
        if (problem is { Steps: null or [], Condition: null })
        {
            SetterOf(type, nameof(problem.Steps))(problem, ParseRemedy(problem.Remedy));
            SetterOf(type, nameof(problem.Condition))(problem, ConditionOf(problem.Kind));
        }
    }

    private static MemberCondition? ConditionOf(string kind) => kind switch
    {
        ClusterProblemKinds.MemberDown => MemberCondition.NotResponding,
        ClusterProblemKinds.DiskFaulty => MemberCondition.DiskFailing,
        ClusterProblemKinds.DiskFull => MemberCondition.DiskFull,
        ClusterProblemKinds.DiskNearlyFull => MemberCondition.DiskNearlyFull,
        ClusterProblemKinds.IncompleteCopies => MemberCondition.CopyingMissingData,
        ClusterProblemKinds.NotReady or ClusterProblemKinds.NotServing => MemberCondition.NotReady,
        ClusterProblemKinds.NoQuorum or ClusterProblemKinds.RingChange => MemberCondition.Unknown,
        _ => null,
    };

    /// <summary>Splits a remedy into one step per sentence.</summary>
    private static IReadOnlyList<RemedyStep> ParseRemedy(string? remedy) => string.IsNullOrWhiteSpace(remedy) ? [] :
    [
        .. SentenceGap().Split(remedy.Trim()).Select(
            sentence => new RemedyStep(sentence) { Command = QuotedCommand().Match(sentence) is { Success: true } m ? m.Value : null }),
    ];

    // The properties are init-only, so only the serializer's own setters can change a value that it has just read.
    private static Action<object, object?> SetterOf(JsonTypeInfo type, string name) =>
        type.Properties.Single(property => property.Name == name).Set!;

    [GeneratedRegex(@"(?<=\.) ")]
    private static partial Regex SentenceGap();

    [GeneratedRegex("(?<=')daprdynamo [^']*(?=')")]
    private static partial Regex QuotedCommand();

    private sealed record StoredVerdict(SafetyResponse Stop);
}
