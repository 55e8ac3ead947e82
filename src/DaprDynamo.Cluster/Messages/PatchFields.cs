using System.Text.Json;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Patching;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The wire format of patches; see <see cref="FieldCodec"/>.</summary>
internal static class PatchFields
{
    /// <param name="json">The document, which travels as the value of its write.</param>
    internal static Patch? Of(ref FieldCodec f, int number, Patch? m, ReadOnlyMemory<byte> json)
    {
        var sent = m is null ? null : new Options(m.Format, m.MayCreate, m.InitialExpiresAtMs, m.MaxResultSizeBytes);
        var options = f.LengthDelimitedField<Options>(number, sent, static (ref f, m) => new(
            f.EnumValue(1, m?.Format), f.Flag(2, m?.MayCreate), f.Number(3, m?.InitialExpiresAtMs), f.Number(4, m?.MaxResultSizeBytes)));
        return m ?? options?.Parse(json);
    }

    internal static PatchOutcome Outcome(ref FieldCodec f, PatchOutcome? m) =>
        new(f.EnumValue(1, m?.Failure), f.Number(2, m?.OperationNumber), f.Text(3, m?.Incremented));

    private sealed record Options(PatchFormat Format, bool MayCreate, long InitialExpiresAtMs, int MaxResultSizeBytes)
    {
        internal Patch Parse(ReadOnlyMemory<byte> json)
        {
            try
            {
                var patch = Patch.Parse(Format, json) with { MayCreate = MayCreate };
                return patch with { InitialExpiresAtMs = InitialExpiresAtMs, MaxResultSizeBytes = MaxResultSizeBytes };
            }
            catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
            {
                throw new InvalidDataException("Malformed patch from a peer.", malformed);
            }
        }
    }
}
