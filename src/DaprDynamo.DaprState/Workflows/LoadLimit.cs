using System.Text;
using Google.Protobuf;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>The largest response that a sidecar accepts from a pluggable component. Dapr loads a whole instance with one.</summary>
public static class LoadLimit
{
    // The sidecar's --max-body-size does not change it.
    public const int MaxSizeBytes = 4 * 1024 * 1024;

    public const string Advice =
        "Dapr loads at most 4 MiB of a workflow from this store, so a higher --max-body-size helps only one that stays below that. "
        + "Remove any other with 'daprdynamo workflows purge ID --app APP --too-large', and restart its application to reuse the ID. "
        + "Keep histories smaller with ContinueAsNew, child workflows or smaller payloads.";

    /// <summary>Returns the size of a key's item in that response.</summary>
    /// <param name="etag">Null if the key has no value.</param>
    internal static int SizeOf(string key, int valueSizeBytes, string? etag) => FieldSize(
        FieldSize(Encoding.UTF8.GetByteCount(key)) + FieldSize(valueSizeBytes) + FieldSize(FieldSize(etag.AsSpan().Trim('"').Length)));

    private static int FieldSize(int sizeBytes) => sizeBytes == 0 ? 0 : 1 + CodedOutputStream.ComputeLengthSize(sizeBytes) + sizeBytes;
}
