using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// The wire format of a forwarded operation's result; see <see cref="FieldCodec"/>. It has one layout for all kinds of result, and sends an
/// executed step as <see cref="OperationStatus.Found"/>, a queued one as <see cref="OperationStatus.Overloaded"/>, and a late write as
/// <see cref="OperationStatus.NotServing"/>.
/// </summary>
internal static class AttemptResultFields
{
    internal static AttemptResult Result(ref FieldCodec f, AttemptResult? attempt)
    {
        var m = attempt is NeedsMemory ? new(OperationStatus.LeftOut, Coordinator: "", attempt.Effect) : (OperationResult?)attempt;
        var status = f.EnumValue(1, m?.Status switch
        {
            OperationStatus.StepExecuted => OperationStatus.Found,
            OperationStatus.StillQueued => OperationStatus.Overloaded,
            OperationStatus.TooLate => OperationStatus.NotServing,
            var other => other,
        });
        var coordinator = f.Text(2, m?.Coordinator);
        var versions = f.Record(3, m?.Versions);
        var responders = f.List(4, m?.Responders, CoreTypeCodecs.Text);
        var requiredResponses = f.Number(5, m?.RequiredResponses);
        var replicaCount = f.Number(6, m?.ReplicaCount);
        var context = f.OptionalContext(7, m?.CausalContext);
        var hadNoEffect = f.Flag(8, m?.Effect == OperationEffect.None);
        var retry = f.EnumValue(9, m?.RetryKind);
        var isClusterTimeUnknown = f.Flag(10, m?.IsClusterTimeUnknown);
        var sizeBytesToReserve = f.Number(11, (attempt as NeedsMemory)?.RecordSizeBytes);
        var step = f.LengthDelimitedField(12, m?.Step, EncodedReply.Fields);
        var isTooLate = f.Flag(13, m?.Status == OperationStatus.TooLate);
        var isQueued = f.Flag(14, m?.Status == OperationStatus.StillQueued);
        var patch = f.LengthDelimitedField(15, m?.Patch, PatchFields.Outcome);
        var unpatchedExpiresAtMs = f.Number(16, m?.UnpatchedExpiresAtMs);
        var unresponsiveIds = f.List(17, m?.UnresponsiveIds, CoreTypeCodecs.Text);
        var lacksVoters = f.Flag(18, m?.LacksVoters);
        if (attempt is not null || sizeBytesToReserve > 0)
        {
            return attempt ?? new NeedsMemory(sizeBytesToReserve);
        }

        status = step is null ? status : OperationStatus.StepExecuted;
        status = isQueued ? OperationStatus.StillQueued : status;
        status = isTooLate ? OperationStatus.TooLate : status;
        var effect = OperationResult.EffectOf(status) == OperationEffect.Applied ? OperationEffect.Applied : OperationEffect.Unknown;
        return new OperationResult(status, coordinator, hadNoEffect ? OperationEffect.None : effect)
        {
            Versions = versions,
            Responders = responders,
            UnresponsiveIds = unresponsiveIds,
            RequiredResponses = requiredResponses,
            ReplicaCount = replicaCount,
            CausalContext = context ?? VersionVector.Empty,
            RetryKind = retry,
            IsClusterTimeUnknown = isClusterTimeUnknown,
            Step = step,
            Patch = patch,
            UnpatchedExpiresAtMs = unpatchedExpiresAtMs,
            LacksVoters = lacksVoters,
        };
    }
}
