using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Maps the cluster's health and its problems to labels and tones, so that all pages agree.</summary>
internal static class HealthStates
{
    internal static (Tone Tone, string Label) Of(ClusterHealth? health) => health switch
    {
        null => (Tone.Unknown, "Connecting"),
        { StartProgress: not null } => (Tone.Busy, "Starting"),
        { Level: HealthLevel.Healthy } => (Tone.Good, HealthLevels.LabelOf(health.Level)),
        { Level: HealthLevel.Degraded } => (Tone.Warn, HealthLevels.LabelOf(health.Level)),
        _ => (Tone.Bad, HealthLevels.LabelOf(health.Level)),
    };

    internal static Tone ToneOf(string? problemKind, ProblemSeverity severity) => problemKind switch
    {
        _ when severity >= ProblemSeverity.Critical => Tone.Bad,
        ClusterProblemKinds.RingChange => Tone.Busy,
        _ => Tone.Warn,
    };
}
