using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.TestKit.Storage;

/// <summary>Builds the records and changes that the store tests share.</summary>
public static class StoreSamples
{
    public static readonly Actor Writer = new("node-1", 7, 1);

    public static readonly PartitionSpace OnePartition = new(1);

    public static Key Key(string text) => Core.Ring.Key.FromText(text);

    public static StoredRecord Record(string value, long changedAtMs = 1_000) =>
        new(
            DottedVersionVectorSet.Empty.Write(VersionVector.Empty, Writer, Encoding.UTF8.GetBytes(value), out _),
            Writer.Epoch,
            changedAtMs);

    public static StoredRecord Tombstone()
    {
        var record = Record("gone");
        return record with { Versions = record.Versions.Delete(record.Versions.Context) };
    }

    /// <summary>Creates a record with one sibling per given expiry. An expiry of 0 means that the sibling never expires.</summary>
    public static StoredRecord RecordWithExpiries(params long[] expiriesMs)
    {
        Sibling[] siblings =
            [.. expiriesMs.Select((atMs, i) => new Sibling(new Dot(Writer, (ulong)i + 1), "7"u8.ToArray()) { ExpiresAtMs = atMs })];
        return new(DottedVersionVectorSet.FromParts(VersionVector.Of(siblings[^1].Dot), [.. siblings]), Writer.Epoch, ChangedAtMs: 1_000);
    }

    /// <summary>Creates a change that replaces all current siblings with one value.</summary>
    public static RecordChange Write(string value) => current =>
    {
        var versions = current?.Versions ?? DottedVersionVectorSet.Empty;
        return new(
            versions.Write(versions.Context, Writer, Encoding.UTF8.GetBytes(value), out _), Writer.Epoch, (current?.ChangedAtMs ?? 0) + 1);
    };

    public static string? Value(StoredRecord? record) =>
        record is null ? null : string.Join(",", record.Versions.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span)));

    public static StoredRegister Register(string text) => new(Encoding.UTF8.GetBytes(text));

    public static string? Text(StoredRegister? register) => register is null ? null : Encoding.UTF8.GetString(register.Bytes.Span);

    public static ulong Counter(StoredRecord? record) => record?.Versions.Context.HighestCounterOf(Writer) ?? 0;
}
