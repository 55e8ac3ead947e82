using System.Globalization;
using System.Text;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>A value that was observed in a response or on a disk.</summary>
/// <param name="Sibling">The value and its dot.</param>
/// <param name="Where">Where and when it was observed, for violation messages.</param>
internal sealed record ObservedSibling(Key Key, Sibling Sibling, string Where)
{
    internal string Text => Encoding.UTF8.GetString(Sibling.Value.Span);
}

/// <summary>Maps dots to the operations that wrote them, using the clients' responses and the disk snapshots.</summary>
internal sealed class WriteIndex
{
    private readonly Dictionary<Key, KeyHistory> _keys = [];

    // Maps each write to the earlier writes that its client had read or made itself.
    private readonly Dictionary<HistoryEntry, VersionVector> _writesSeenByWriter = new(ReferenceEqualityComparer.Instance);

    private readonly RegisterLog _registers;

    private WriteIndex(IReadOnlyList<ObservedSibling> seen, RegisterLog registers)
    {
        ObservedSiblings = seen;
        _registers = registers;
    }

    /// <summary>Every value that was observed in a response or on a disk.</summary>
    internal IReadOnlyList<ObservedSibling> ObservedSiblings { get; }

    internal IReadOnlyDictionary<Key, KeyHistory> Keys => _keys;

    internal KeyHistory this[Key key] => _keys.TryGetValue(key, out var history) ? history : _keys[key] = new();

    internal static WriteIndex Of(IReadOnlyList<HistoryEntry> history, IReadOnlyList<ClusterSnapshot> snapshots, RegisterLog registers)
    {
        var index = new WriteIndex([.. SiblingsInResponses(history).Concat(SiblingsOnDisks(snapshots))], registers);
        foreach (var entry in history.Where(entry => entry is { Value: not null, SentContext: not null }))
        {
            index._writesSeenByWriter[entry] = index.WritesSeenBefore(entry, history);
        }

        foreach (var seen in index.ObservedSiblings)
        {
            if (WriterOf(seen, history) is { } writer)
            {
                index[seen.Key].Add(index.WriteOf(writer, seen.Sibling.Dot));
            }
        }

        foreach (var entry in history)
        {
            if (entry.IsAcknowledgedWrite && DotOf(entry) is { } dot)
            {
                index[entry.Key].Add(index.WriteOf(entry, dot));
            }

            if (IssuedDelete.Of(entry) is { } delete)
            {
                index[entry.Key].Deletes.Add(index.WithProposedContext(delete));
            }
        }

        return index;
    }

    /// <summary>
    /// Returns the operation that wrote a value; null if none did. Every operation writes its own number in the history as its value.
    /// </summary>
    internal static HistoryEntry? WriterOf(ObservedSibling seen, IReadOnlyList<HistoryEntry> history) =>
        int.TryParse(seen.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= 1 && number <= history.Count && history[number - 1] is { Value: not null } entry && entry.Key == seen.Key
            ? entry
            : null;

    /// <summary>Finds the dot of an acknowledged write by looking for its value in the response; null if the value is not there.</summary>
    internal static Dot? DotOf(HistoryEntry entry)
    {
        var result = entry.Result!;
        foreach (var sibling in result.Versions.Siblings)
        {
            if (sibling.Value.Span.SequenceEqual(entry.Value!.Value.Span))
            {
                return sibling.Dot;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns whether the response to a linearizable write shows the key's state immediately after that write. The response to a retry can
    /// instead show a later state, which includes later writes of the same actor.
    /// </summary>
    internal static bool ReportsStateAtWrite(HistoryEntry writer, Dot dot) =>
        writer.IsAcknowledgedWrite && writer.Result!.CausalContext.HighestCounterOf(dot.Actor) == dot.Counter;

    /// <summary>
    /// Corrects the causal context of a retried delete to that of its original Paxos proposal, and returns any other delete unchanged. Once
    /// the tombstone has been reaped, the response to a retry reports only the delete's own dot, and not the values that it removed.
    /// </summary>
    private IssuedDelete WithProposedContext(
        IssuedDelete delete) => delete is { Entry.Result.RetryKind: RetryKind.Replay, Context: { } reported }
        ? delete with { Context = _registers.FirstDeleteCovering(delete.Entry.Key, reported) ?? reported }
        : delete;

    private KnownWrite WriteOf(HistoryEntry writer, Dot dot)
    {
        var context = ContextOf(writer, dot);
        return new(writer, dot, context, _writesSeenByWriter.GetValueOrDefault(writer, context));
    }

    /// <summary>
    /// Returns the writes that a client had really seen before it made the write <paramref name="writer"/>. Normally these are the writes
    /// in the causal context that it sent. But if that context came from the response to an earlier write of the client, it can include
    /// writes that the client never saw. The result is then that earlier write, plus what the client had seen before making it.
    /// </summary>
    private VersionVector WritesSeenBefore(HistoryEntry writer, IReadOnlyList<HistoryEntry> history)
    {
        var given = writer.SentContext!;
        for (var number = writer.Number - 1; number > 0; number--)
        {
            var source = history[number - 1];
            if (source.Client == writer.Client && ReferenceEquals(source.Result?.CausalContext, given))
            {
                return source.IsAcknowledgedWrite && _writesSeenByWriter.TryGetValue(source, out var before) && DotOf(source) is { } dot
                    ? before.With(dot)
                    : given;
            }
        }

        return given;
    }

    /// <summary>
    /// Returns the causal context that a write supersedes. Depending on the kind of write, it comes from the client's request, from the
    /// Paxos proposal (linearizable write), or from the coordinator's read (acknowledged create).
    /// </summary>
    private VersionVector ContextOf(HistoryEntry writer, Dot dot)
    {
        if (writer.SentContext is { } given)
        {
            return given;
        }

        if (writer.IsLinearizableWrite
            && (_registers.ContextSupersededBy(writer.Key, dot) is not null || !_registers.IsEmpty || !ReportsStateAtWrite(writer, dot)))
        {
            return _registers.ContextSupersededBy(writer.Key, dot) ?? VersionVector.Empty;
        }

        return writer.IsAcknowledgedWrite ? writer.Result!.CausalContext.Without(dot) : VersionVector.Empty;
    }

    private static IEnumerable<ObservedSibling> SiblingsInResponses(IReadOnlyList<HistoryEntry> history) =>
        from entry in history
        where entry.Result is not null
        from sibling in entry.Result!.Versions.Siblings
        select new ObservedSibling(entry.Key, sibling, $"the response to {entry}");

    private static IEnumerable<ObservedSibling> SiblingsOnDisks(IReadOnlyList<ClusterSnapshot> snapshots)
    {
        foreach (var snapshot in snapshots)
        {
            foreach (var node in snapshot.Nodes)
            {
                foreach (var (key, record) in node.Records)
                {
                    foreach (var sibling in record.Siblings)
                    {
                        yield return new(key, sibling, $"{node.NodeId}'s disk {snapshot.Moment}");
                    }
                }

                foreach (var hint in node.Hints)
                {
                    foreach (var sibling in hint.Versions.Siblings)
                    {
                        yield return new(hint.Key, sibling, $"{node.NodeId}'s hint for {hint.OwnerId} {snapshot.Moment}");
                    }
                }
            }
        }
    }
}
