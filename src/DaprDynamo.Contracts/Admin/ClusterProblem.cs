using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Admin;

/// <summary>A state that an operator should know about, as one node sees it. The wording may change in any release.</summary>
public sealed record ClusterProblem
{
    /// <summary>The type of the problem, as one of <see cref="ClusterProblemKinds"/>. Later releases may add kinds.</summary>
    public required string Kind { get; init; }

    /// <summary>How much the problem matters.</summary>
    public required ProblemSeverity Severity { get; init; }

    /// <summary>The node that has the problem, which may not be the responding one; null if it concerns the whole cluster.</summary>
    public string? NodeId { get; init; }

    /// <summary>A short name without node IDs or measurements, so that the reports of several nodes can be merged by it.</summary>
    public required string Title { get; init; }

    /// <summary>The evidence, as sentences; null if the title says everything.</summary>
    public string? Detail { get; init; }

    /// <summary>The effect on applications, or the risk to them, as sentences.</summary>
    public required string Impact { get; init; }

    /// <summary>The steps that resolve the problem, as sentences, starting with the first. Commands are in single quotes.</summary>
    public required string Remedy { get; init; }

    /// <summary>The <c>remedy</c> as separate steps.</summary>
    public IReadOnlyList<RemedyStep> Steps { get; init; } = [];

    /// <summary>
    /// The condition in which this problem puts the node <c>nodeId</c>. Null if it does not affect that.
    /// A member for which no problem has a condition is ready.
    /// </summary>
    public MemberCondition? Condition { get; init; }
}

/// <summary>One step of a problem's remedy.</summary>
/// <param name="Text">The step, as sentences. It includes the <c>command</c> in single quotes.</param>
public sealed record RemedyStep(string Text)
{
    /// <summary>The command that the step runs; null if it runs none. Words in capitals are placeholders.</summary>
    public string? Command { get; init; }
}

/// <summary>How much a <see cref="ClusterProblem"/> matters, in ascending order.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ProblemSeverity>))]
public enum ProblemSeverity
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The problem may explain slow requests or become serious, but the cluster counts as healthy.</summary>
    Info,

    /// <summary>The cluster serves all keys, but needs attention or has pending work.</summary>
    Warning,

    /// <summary>Data is lost or at risk, or requests fail for some keys.</summary>
    Critical,

    /// <summary>The reads or writes that the responding node receives fail for all keys.</summary>
    Outage,
}
