using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Maps a member's condition to a severity, and to its name as a table shows it.</summary>
public static class MemberStates
{
    public static (Tone Tone, string Label) Of(MemberCondition condition)
    {
        var tone = condition switch
        {
            MemberCondition.Ready => Tone.Good,
            MemberCondition.DiskNearlyFull or MemberCondition.NotReady or MemberCondition.CopyingMissingData => Tone.Warn,
            MemberCondition.Unknown or >= MemberCondition.BeingRemoved => Tone.Unknown,
            _ => condition.IsFault() ? Tone.Bad : Tone.Busy,
        };
        return (tone, HealthWording.NameOf(condition));
    }
}
