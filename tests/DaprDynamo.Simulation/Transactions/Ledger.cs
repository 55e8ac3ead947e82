using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// The value of a key that only patches change. Each patch increments the count and the balance, and adds a member that is named after its
/// request. Members keep their order, so any value shows the order of all patches so far.
/// </summary>
internal sealed record Ledger(int Count, int Balance, ImmutableArray<(int Writer, int Amount)> Bookings)
{
    internal static readonly Ledger Empty = new(0, 0, []);
    internal static readonly ImmutableArray<Key> Keys = [.. Enumerable.Range(1, 3).Select(number => Key.FromText($"ledger-{number}"))];

    internal static Ledger Of(DottedVersionVectorSet record) => record.IsLive ? Decode(record.Siblings[0].Value) : Empty;

    internal static Ledger Decode(ReadOnlyMemory<byte> value)
    {
        var members = JsonSerializer.Deserialize<OrderedDictionary<string, int>>(value.Span) ?? [];
        var bookings = members.Skip(2).Select(member => (int.Parse(member.Key, CultureInfo.InvariantCulture), member.Value));
        return new(members["count"], members["balance"], [.. bookings]);
    }

    internal static TransactionOperation Book(Key key, int writer, int amount)
    {
        var json = string.Create(CultureInfo.InvariantCulture, $$"""
            [{"op":"increment","path":"/count","value":1},
            {"op":"increment","path":"/balance","value":{{amount}},"min":0},
            {"op":"add","path":"/{{writer}}","value":{{amount}}}]
            """);
        var patch = Patch.Parse(PatchFormat.JsonPatch, Encoding.UTF8.GetBytes(json.ReplaceLineEndings("")));
        return WriteKey.Linearizable(key, quorum: null, value: null, Condition.None)
            .WithPatch(patch with { MayCreate = true, MaxResultSizeBytes = 2048 })
            .ToTransactionOperation();
    }

    internal static int AmountOf(TransactionOperation booking) =>
        JsonSerializer.Deserialize<JsonElement>(booking.Value.Span)[1].GetProperty("value").GetInt32();

    /// <returns>The position of a request's booking, from 1; 0 if it has none.</returns>
    internal int NumberOf(int writer) => Bookings.Select(booking => booking.Writer).ToList().IndexOf(writer) + 1;

    internal int BalanceAfter(int count) => Bookings.Take(count).Sum(booking => booking.Amount);

    public override string ToString() => $"{Balance} after {Count} patches {string.Join(' ', Bookings)}";
}
