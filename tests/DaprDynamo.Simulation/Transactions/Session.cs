using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// The value of a key on which deletes and renewals meet linearizable writes. Each write adds a member that is named after its request, and
/// a put drops the others. Each expiry is derived from the number of the request that sets it, and lies beyond the end of the run.
/// </summary>
/// <param name="Writers">The numbers of the requests whose writes the value contains, oldest first.</param>
/// <param name="ExpirySetter">The number of the request from which the expiry stems.</param>
internal sealed record Session(ImmutableArray<int> Writers, int ExpirySetter)
{
    internal static readonly ImmutableArray<Key> Keys = [.. Enumerable.Range(1, 8).Select(number => Key.FromText($"session-{number}"))];

    private static readonly long FirstExpiryMs = SimulatedClock.UnixMsAt(TimeSpan.FromDays(7));

    internal static long ExpiryMsOf(int number) => FirstExpiryMs + number;

    internal static byte[] ValueOf(int number) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{{\"{number}\":0}}"));

    internal static Session Of(Sibling value)
    {
        var members = JsonSerializer.Deserialize<OrderedDictionary<string, int>>(value.Value.Span) ?? [];
        var writers = members.Keys.Select(name => int.Parse(name, CultureInfo.InvariantCulture));
        return new([.. writers], (int)(value.ExpiresAtMs - FirstExpiryMs));
    }

    public override string ToString() => $"[{string.Join(",", Writers)}] with the expiry of T{ExpirySetter}";
}
