using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Maps the cluster's health and its problems to labels and tones, so that all pages agree.</summary>
internal static class HealthStates
{
    internal static (Tone Tone, string Label) Of(HealthLevel? level) => level switch
    {
        null => (Tone.Unknown, "Connecting"),
        HealthLevel.Healthy => (Tone.Good, HealthLevels.LabelOf(level.Value)),
        HealthLevel.Degraded => (Tone.Warn, HealthLevels.LabelOf(level.Value)),
        _ => (Tone.Bad, HealthLevels.LabelOf(level.Value)),
    };

    internal static Tone ToneOf(string? problemKind, ProblemSeverity severity) => problemKind switch
    {
        _ when severity >= ProblemSeverity.Critical => Tone.Bad,
        ClusterProblemKinds.RingChange => Tone.Busy,
        _ => Tone.Warn,
    };
}
