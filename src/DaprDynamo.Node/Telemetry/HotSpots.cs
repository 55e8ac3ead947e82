using System.Buffers;
using System.Text;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Finds the keys, key prefixes and callers with the most requests, and the most contended keys. It counts in periods of 30 seconds and
/// reports the current period together with the previous one. The result contains keys, so it must not reach logs or metrics. Thread-safe.
/// </summary>
internal sealed class HotSpots : IContentionObserver, IPeriodicService, IDisposable
{
    /// <summary>The length of one counting period.</summary>
    internal static readonly TimeSpan PeriodDuration = TimeSpan.FromSeconds(30);

    private const int MaxReportedItems = 20;

    // Two levels show the kind of key behind a tenant or an application, as in the Dapr state key "shop||cart:42".
    private const int MaxPrefixLevels = 2;

    private static readonly SearchValues<byte> Separators = SearchValues.Create("/:|"u8);

    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private volatile Periods _periods;

    public HotSpots(TimeProvider time)
    {
        _time = time;
        _periods = new Periods(new Period(time.GetTimestamp()), new Period(time.GetTimestamp()));
        _timer = time.CreateTimer(_ => StartPeriod(), state: null, PeriodDuration, PeriodDuration);
    }

    public string LoopName => "hot-spots";

    public Action? OnPassCompleted { get; set; }

    public void Dispose() => _timer.Dispose();

    /// <summary>Counts one request for its caller.</summary>
    /// <param name="label">The result of <see cref="RequestCaller.Describe"/>.</param>
    internal void RecordCaller(string label)
    {
        Span<byte> utf8Name = stackalloc byte[RequestCaller.MaxLength];
        Ascii.FromUtf16(label, utf8Name, out var length);
        _periods.Current.Callers.Add(utf8Name[..length]);
    }

    /// <summary>Counts an operation for a key and its prefixes. Call it before admission, so that rejected operations count too.</summary>
    internal void RecordKey(Key key)
    {
        var period = _periods.Current;
        var utf8 = key.Utf8.Span;
        period.Keys.Add(utf8);
        var prefixLength = 0;
        for (var level = 0; level < MaxPrefixLevels; level++)
        {
            var segmentLength = LengthOfFirstSegment(utf8[prefixLength..]);
            if (segmentLength == 0)
            {
                return;
            }

            prefixLength += segmentLength;
            period.Prefixes.Add(utf8[..prefixLength]);
        }
    }

    public void OnContended(Key key) => _periods.Current.Contended.Add(key.Utf8.Span);

    internal HotStatsResponse Read()
    {
        var (previous, current) = _periods;
        var before = previous.FinalCounts;
        var now = current.ReadCounts();
        var keys = Merge(before.Keys, now.Keys);

        // A key counts for several prefixes or for none, so a prefix's share must refer to the number of key operations.
        var prefixes = Merge(before.Prefixes, now.Prefixes) with { Total = keys.Total };
        var callers = Merge(before.Callers, now.Callers);
        return new(_time.GetElapsedTime(previous.StartedAt).TotalSeconds, keys, prefixes, callers)
        {
            Contended = Merge(before.Contended, now.Contended),
        };
    }

    /// <summary>Returns the length of a key's first segment, including the separators that end it.</summary>
    /// <returns>Zero if the key has no separator, or nothing follows it.</returns>
    private static int LengthOfFirstSegment(ReadOnlySpan<byte> key)
    {
        var start = key.IndexOfAny(Separators);
        var separatorLength = start < 0 ? -1 : key[start..].IndexOfAnyExcept(Separators);
        return separatorLength < 0 ? 0 : start + separatorLength;
    }

    /// <summary>Adds up the counts of two periods, and keeps the most frequent names.</summary>
    private static HotListResponse Merge(HotListResponse previous, HotListResponse current)
    {
        var onlyCurrent = current.Items.ToDictionary(static item => item.Name, StringComparer.Ordinal);
        var items = new List<HotItemResponse>(previous.Items.Count + current.Items.Count);
        foreach (var first in previous.Items)
        {
            onlyCurrent.Remove(first.Name, out var second);
            items.Add(new(first.Name, first.Count + (second?.Count ?? 0), first.MaxError + (second?.MaxError ?? current.MaxUnlistedCount)));
        }

        items.AddRange(onlyCurrent.Values.Select(second => second with { MaxError = second.MaxError + previous.MaxUnlistedCount }));
        items.Sort(static (one, other) =>
            one.Count == other.Count ? string.CompareOrdinal(one.Name, other.Name) : other.Count.CompareTo(one.Count));
        var maxUnlistedCount = items.Skip(MaxReportedItems).Select(static item => item.Count + item.MaxError)
            .Append(previous.MaxUnlistedCount + current.MaxUnlistedCount).Max();
        return new(previous.Total + current.Total, [.. items.Take(MaxReportedItems)], maxUnlistedCount);
    }

    private void StartPeriod()
    {
        _periods = new Periods(_periods.Current, new Period(_time.GetTimestamp()));
        OnPassCompleted?.Invoke();
    }

    private sealed record Periods(Period Previous, Period Current);

    private sealed record PeriodCounts(HotListResponse Keys, HotListResponse Prefixes, HotListResponse Callers, HotListResponse Contended);

    private sealed class Period(long startedAt)
    {
        private PeriodCounts? _finalCounts;

        internal long StartedAt => startedAt;

        internal HeavyHitterSketch Keys { get; } = new();

        internal HeavyHitterSketch Prefixes { get; } = new();

        internal HeavyHitterSketch Callers { get; } = new();

        internal HeavyHitterSketch Contended { get; } = new();

        /// <summary>The counts of a period that has ended. They are cached, because a portal asks for them every two seconds.</summary>
        internal PeriodCounts FinalCounts => _finalCounts ??= ReadCounts();

        internal PeriodCounts ReadCounts() => new(Keys.Read(), Prefixes.Read(), Callers.Read(), Contended.Read());
    }
}
