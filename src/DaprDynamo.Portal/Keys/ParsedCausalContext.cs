using System.Globalization;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// A causal context, parsed from the text in a node's admin API. The dot <c>node-1/5f/2:3</c> is counter 3 of the actor <c>node-1/5f/2</c>.
/// The context <c>{a:3, b:1}+{a:5}</c> contains a's dots up to 3, b's dots up to 1, and the single dot a:5.
/// </summary>
public sealed class ParsedCausalContext
{
    private readonly Dictionary<string, long> _contiguousCounterByActor = new(StringComparer.Ordinal);
    private readonly HashSet<(string Actor, long Counter)> _nonContiguousDots = [];

    private ParsedCausalContext()
    {
    }

    /// <summary>Parses a context. Malformed entries are skipped.</summary>
    public static ParsedCausalContext Parse(string text)
    {
        var context = new ParsedCausalContext();
        var halves = text.Split("}+{", 2);
        foreach (var (actor, counter) in DotsOf(halves[0]))
        {
            context._contiguousCounterByActor[actor] = counter;
        }

        foreach (var dot in halves.Length > 1 ? DotsOf(halves[1]) : [])
        {
            context._nonContiguousDots.Add(dot);
        }

        return context;
    }

    /// <summary>Returns the ID of the node that created a dot; the whole text if it contains no slash.</summary>
    public static string NodeOf(string dot)
    {
        return dot.Split('/', 2)[0];
    }

    /// <summary>
    /// The IDs of the nodes that coordinated the writes in this causal context. Their counters are not exposed as write counts, because
    /// linearizable writes skip counter values.
    /// </summary>
    public IEnumerable<string> NodeIds =>
        _contiguousCounterByActor.Keys.Concat(_nonContiguousDots.Select(static single => single.Actor)).Select(NodeOf).Distinct().Order(
            StringComparer.Ordinal);

    /// <summary>Whether this context contains every dot of the other context.</summary>
    public bool Descends(ParsedCausalContext other)
    {
        return other._contiguousCounterByActor.All(entry => ContainsAllUpTo(entry.Key, entry.Value))
            && other._nonContiguousDots.All(single => Contains(single.Actor, single.Counter));
    }

    private bool Contains(string actor, long counter) =>
        counter <= _contiguousCounterByActor.GetValueOrDefault(actor) || _nonContiguousDots.Contains((actor, counter));

    private bool ContainsAllUpTo(string actor, long counter)
    {
        var known = _contiguousCounterByActor.GetValueOrDefault(actor);
        while (known < counter && _nonContiguousDots.Contains((actor, known + 1)))
        {
            known++;
        }

        return known >= counter;
    }

    private static IEnumerable<(string Actor, long Counter)> DotsOf(string text)
    {
        foreach (var part in text.Trim('{', '}').Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.LastIndexOf(':') is > 0 and var colon
                && long.TryParse(part[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var counter))
            {
                yield return (part[..colon], counter);
            }
        }
    }
}
