using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Maps the cluster's health to a label and a severity, so that all pages agree.</summary>
internal static class HealthStates
{
    internal static (Tone Tone, string Label) Of(HealthLevel? level) => level switch
    {
        HealthLevel.Healthy => (Tone.Good, "Healthy"),
        HealthLevel.Degraded => (Tone.Warn, "Degraded"),
        HealthLevel.AtRisk => (Tone.Bad, "At risk"),
        HealthLevel.Unavailable => (Tone.Bad, "Unavailable"),
        HealthLevel.Unreachable => (Tone.Bad, "Unreachable"),
        _ => (Tone.Unknown, "Connecting"),
    };
}
