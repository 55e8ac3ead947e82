using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Simulation.Network;

/// <summary>The network faults that are currently active.</summary>
internal sealed class NetworkConditions
{
    /// <summary>The size above which <see cref="LoseLargeMessages"/> drops a message.</summary>
    internal const int MaxSmallMessageSizeBytes = 16 * 1024;

    private readonly List<Func<string, string, bool>> _linksThatLoseLargeMessages = [];
    private readonly List<(IReadOnlySet<string> From, IReadOnlySet<string> To)> _cuts = [];
    private readonly List<(Func<string, string, PeerRequest, bool> Matches, bool IsUnreachable)> _blocks = [];
    private IReadOnlySet<string>? _isolated;
    private readonly Dictionary<string, TimeSpan> _extraLatencyByNode = new(StringComparer.Ordinal);

    /// <summary>Whether messages are lost and duplicated at the run's configured rates.</summary>
    internal bool IsUnreliable { get; set; }

    /// <summary>Whether some messages are very late, at the run's configured rate.</summary>
    internal bool HasStragglers { get; set; } = true;

    /// <summary>The additional probability that a message is lost, on top of the run's configured loss probability.</summary>
    internal double ExtraLossProbability { get; set; }

    /// <summary>
    /// The ID of a node whose outgoing requests fail immediately, while it still responds to incoming ones; null for none.
    /// </summary>
    internal string? NodeWithoutOutboundLinks { get; set; }

    /// <summary>The ID of a node whose handshakes all others reject, as if it had other settings; null for none.</summary>
    internal string? RejectedNodeId { get; set; }

    /// <summary>Returns whether every message arrives, and within the usual delay.</summary>
    internal bool IsFaultless(NetworkOptions options) =>
        !(IsUnreliable && options.LossProbability + options.OverloadProbability > 0) && !(HasStragglers && options.StragglerProbability > 0)
        && ExtraLossProbability == 0 && _isolated is null && NodeWithoutOutboundLinks is null && RejectedNodeId is null
        && _cuts.Count + _blocks.Count + _linksThatLoseLargeMessages.Count + _extraLatencyByNode.Count == 0;

    internal bool IsCut(string from, string to) =>
        _cuts.Exists(cut => cut.From.Contains(from) && cut.To.Contains(to))
            || (_isolated is { } side && side.Contains(from) != side.Contains(to));

    /// <summary>Partitions a set of nodes from all others, including nodes that join later. Null ends the partition.</summary>
    internal void Isolate(IReadOnlySet<string>? side) => _isolated = side;

    /// <summary>Drops all messages from one set of nodes to another.</summary>
    /// <returns>An action that restores the links.</returns>
    internal Action Cut(IReadOnlySet<string> from, IReadOnlySet<string> to)
    {
        var cut = (from, to);
        _cuts.Add(cut);
        return () => _cuts.Remove(cut);
    }

    /// <summary>
    /// Rejects the matching requests as a full send queue does. Unlike a cut, this holds back one step of a protocol while the nodes still
    /// regard each other as healthy.
    /// </summary>
    /// <param name="matches">Receives the sender, the receiver and the request.</param>
    /// <param name="isUnreachable">Whether the requests fail as on a broken link instead, so the sender suspects the receiver.</param>
    /// <returns>An action that ends the block.</returns>
    internal Action Block(Func<string, string, PeerRequest, bool> matches, bool isUnreachable = false)
    {
        _blocks.Add((matches, isUnreachable));
        return () => _blocks.Remove((matches, isUnreachable));
    }

    internal bool IsBlocked(string from, string to, PeerRequest request) =>
        _blocks.Count > 0 && _blocks.Exists(block => !block.IsUnreachable && block.Matches(from, to, request));

    internal bool IsUnreachable(string from, string to, PeerRequest request) => NodeWithoutOutboundLinks == from
        || (_blocks.Count > 0 && _blocks.Exists(block => block.IsUnreachable && block.Matches(from, to, request)));

    /// <summary>Drops large requests and responses, as a proxy with a size limit does, while heartbeats pass.</summary>
    /// <param name="matches">Receives a message's sender and receiver.</param>
    internal void LoseLargeMessages(Func<string, string, bool> matches) => _linksThatLoseLargeMessages.Add(matches);

    internal bool LosesLargeMessages(string from, string to)
    {
        foreach (var matches in _linksThatLoseLargeMessages)
        {
            if (matches(from, to))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the extra latency of messages from or to a node.</summary>
    internal TimeSpan ExtraLatencyOf(string nodeId) => _extraLatencyByNode.GetValueOrDefault(nodeId);

    internal Action AddLatency(string nodeId, TimeSpan by)
    {
        _extraLatencyByNode[nodeId] = by;
        return () => _extraLatencyByNode.Remove(nodeId);
    }

    /// <summary>Ends the faults that hit messages at random. Cuts and blocks remain.</summary>
    internal void EndRandomFaults()
    {
        IsUnreliable = false;
        HasStragglers = false;
        ExtraLossProbability = 0;
    }

    internal void Heal()
    {
        _cuts.Clear();
        _linksThatLoseLargeMessages.Clear();
        _blocks.Clear();
        _isolated = null;
        _extraLatencyByNode.Clear();
        IsUnreliable = false;
        ExtraLossProbability = 0;
    }
}
