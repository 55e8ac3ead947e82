using System.Collections.Immutable;
using System.Text.Json;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// The value of a transaction's key. An account lists all of its writers, so any value shows the order of the key's versions (the idea of
/// Elle, arXiv 2003.10554). The keys of a group are overwritten or deleted together, and list only their last writer.
/// </summary>
/// <param name="Balance">The balance. Those of all accounts add up to 0.</param>
/// <param name="Writers">The numbers of the requests that have written the key, oldest first.</param>
internal sealed record Account(int Balance, ImmutableArray<int> Writers)
{
    internal static readonly Account Empty = new(0, []);

    // These are named like the keys of a Dapr actor, so that they prefer the same proposers.
    internal static readonly ImmutableArray<Key> GroupKeys =
        [.. Enumerable.Range(1, 3).Select(number => Key.FromText($"app||type||id||group-{number}"))];

    internal static ImmutableArray<Key> KeysOf(TransactionOptions options) =>
        [.. Enumerable.Range(1, options.Accounts).Select(number => Key.FromText($"account-{number}"))];

    internal static Account Of(DottedVersionVectorSet record) => record.IsLive ? Decode(record.Siblings[0].Value) : Empty;

    internal static Account Decode(ReadOnlyMemory<byte> value) =>
        JsonSerializer.Deserialize<int[]>(value.Span) is [var balance, .. var rest]
            ? new(balance, [.. rest])
            : throw new InvalidDataException("An account has no balance.");

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes<int[]>([Balance, .. Writers]);

    public override string ToString() => $"{Balance} by [{string.Join(",", Writers)}]";
}
