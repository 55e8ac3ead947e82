using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.CrashWriter;

/// <summary>
/// Generates the crash writer's records. Each value depends only on its key and write counter, so a test can verify any stored value,
/// whether or not its write was acknowledged.
/// </summary>
public static class CrashRecords
{
    public const string HintOwner = "absent";

    public static readonly PartitionSpace Space = new(16);

    public static Actor ActorOf(ulong generation) => new("crash-writer", generation, 1);

    /// <summary>Returns the value of a key's n-th write (n starts at 1): the key, the counter and up to 3,000 bytes of padding.</summary>
    public static string ValueOf(Key key, ulong counter)
    {
        ArgumentNullException.ThrowIfNull(key);
        var padding = (int)((key.RingPosition ^ (counter * 7919)) % 3000);
        return string.Create(CultureInfo.InvariantCulture, $"\"{key}#{counter}{new string('.', padding)}\"");
    }

    /// <summary>Returns a record update that writes the key's next value and supersedes all earlier versions.</summary>
    public static RecordChange NextWrite(Key key, ulong generation) => current =>
    {
        var versions = current?.Versions ?? DottedVersionVectorSet.Empty;
        var actor = ActorOf(generation);
        var counter = versions.Context.HighestCounterOf(actor) + 1;
        var value = Encoding.UTF8.GetBytes(ValueOf(key, counter));
        return new(versions.Write(versions.Context, actor, value, out _), actor.Epoch, (long)counter);
    };

    /// <summary>Returns whether every write of the key also updates its Paxos register. About half of the keys have one.</summary>
    public static bool HasRegister(Key key) => key?.RingPosition % 2 == 0;

    /// <summary>
    /// Pairs a stored record with a Paxos register that holds the record's timestamp, so that a test can detect a non-atomic update of the
    /// two.
    /// </summary>
    public static StoredKey WithRegister(StoredRecord record) =>
        new(record, new StoredRegister(BitConverter.GetBytes(record?.ChangedAtMs ?? 0)));

    /// <summary>
    /// Returns whether a key's stored Paxos state (register) is the one that was written together with its record. For a key that is
    /// written without Paxos state, it must be null.
    /// </summary>
    public static bool IsMatchingRegister(StoredRegister? register, Key key, StoredRecord record) =>
        HasRegister(key)
            ? register is not null && register.Bytes.Span.SequenceEqual(WithRegister(record).Register!.Bytes.Span)
            : register is null;
}
