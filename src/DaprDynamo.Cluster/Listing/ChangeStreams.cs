using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Tells clients which keys change. Each change is told at least once, with what the key holds when it is told: several quick ones may be told as
/// one, and never an older state after a newer one.
/// </summary>
internal sealed class ChangeStreams(NodeContext node, ChangeWatchers watchers, ChangeFollower follower, ChangedStates states)
{
    private const int MaxAtOnce = 32;
    private const long ClocksDifferMs = 10_000;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Tells changes until it is cancelled, or there is a gap.</summary>
    /// <param name="prefix">What the keys begin with; null for all.</param>
    /// <param name="from">Where to go on; null to begin now.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <returns>The changes; first of all, at once, how it begins.</returns>
    internal async IAsyncEnumerable<ChangeBatch> ReadAsync(Key? prefix, ChangePosition? from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var watch = new PrefixWatch(node.Options.Capacity.WaitingChanges);
        using var _ = watchers.Add(watch, prefix?.Utf8 ?? default);
        await watchers.WhenAttachedAsync(cancellationToken);
        var told = new ToldStates();
        var position = from;
        if (position is null)
        {
            position = watchers.Restart(watch);
            yield return new([], position);
        }

        var isBehind = from is not null;
        IReadOnlyDictionary<Key, PendingChange> left = ImmutableDictionary<Key, PendingChange>.Empty;
        while (true)
        {
            if (watch.HasGap)
            {
                yield return ChangeBatch.Gap;
                yield break;
            }

            if (isBehind || watch.IsBehind)
            {
                // From the members' memories, up to where the watch begins anew.
                var until = watchers.Restart(watch);
                var catchUp = new ChangeCatchUp(node, watchers, follower, position, prefix);
                var hasBegun = false;
                do
                {
                    if (await catchUp.NextAsync(AnswerTimeout, cancellationToken) is not { } missed)
                    {
                        yield return ChangeBatch.Gap;
                        yield break;
                    }

                    if (!hasBegun)
                    {
                        // The client knows now that the position is good, and need not wait for the first read.
                        hasBegun = true;
                        yield return new([], UpTo: null);
                    }

                    while (missed.Count > 0)
                    {
                        var (changes, untold) = await TellAsync(missed, told, cancellationToken);
                        position = untold.Count == 0 ? catchUp.Position : position;
                        yield return new(changes, untold.Count == 0 ? position : null);
                        missed = untold;
                        if (missed.Count > 0)
                        {
                            await Task.Delay(TryAgainAfter, node.Time, cancellationToken);
                        }
                    }
                }
                while (!catchUp.IsAtEnd);
                (position, isBehind, left) = (until, false, ImmutableDictionary<Key, PendingChange>.Empty);
                yield return new([], position);
                continue;
            }

            // It may have fallen behind since: another thread offers the changes.
            if (watchers.Take(watch) is not { } taken)
            {
                continue;
            }

            var (next, upTo, isDue) = taken;
            if (next.Count + left.Count == 0)
            {
                position = upTo;
                if (isDue)
                {
                    yield return new([], position);
                }

                await watch.Changed.WaitAsync(ChangeWatchers.LossSettles, node.Time, cancellationToken);
                continue;
            }

            if (left.Count > 0)
            {
                next = next.Concat(left.Where(change => !next.ContainsKey(change.Key))).ToDictionary();
            }

            (var news, left) = await TellAsync(next, told, cancellationToken);
            position = left.Count == 0 ? upTo : position;
            if (!news.IsEmpty || isDue)
            {
                yield return new(news, left.Count == 0 ? position : null);
            }

            if (left.Count > 0)
            {
                if (left.Count > node.Options.Capacity.WaitingChanges)
                {
                    // Too many to remember while their replicas are away. The position is still before them.
                    (isBehind, left) = (true, ImmutableDictionary<Key, PendingChange>.Empty);
                }

                await Task.Delay(TryAgainAfter, node.Time, cancellationToken);
            }
        }
    }

    /// <summary>Reads what keys hold now.</summary>
    /// <returns>Those that the client does not know so yet, and those that could not be read.</returns>
    private async Task<(ImmutableArray<KeyChange> News, IReadOnlyDictionary<Key, PendingChange> Left)> TellAsync(
        IReadOnlyDictionary<Key, PendingChange> changes, ToldStates told, CancellationToken cancellationToken)
    {
        var news = ImmutableArray.CreateBuilder<KeyChange>();
        Dictionary<Key, PendingChange>? left = null;
        foreach (var some in changes.Where(change => !told.Knows(change.Key, change.Value.Digest)).Chunk(MaxAtOnce))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reads = Array.ConvertAll(some, change => states.ReadAsync(change.Key));
            foreach (var ((key, change), read) in some.Zip(reads))
            {
                // One after the other: Task.WhenAll would end on a thread of the pool.
                if (await read is not { } state || (change.Traits.HasFlag(ChangeTraits.IsExpiry) && IsAboutToEnd(state.Versions)))
                {
                    (left ??= []).Add(key, change);
                }
                else if (!told.Knows(key, state.Digest, RecordTag.Of(state.Versions)) && !IsStill(change, state))
                {
                    var wasLive = told.WasLive(key) ?? change.Traits.HasFlag(ChangeTraits.WasLive);
                    told.Add(key, state.Digest, RecordTag.Of(state.Versions));
                    news.Add(new(key, KindOf(state, wasLive), RecordTag.Of(state.Versions)));
                }
            }
        }

        return (news.DrainToImmutable(), left ?? (IReadOnlyDictionary<Key, PendingChange>)ImmutableDictionary<Key, PendingChange>.Empty);
    }

    /// <summary>Whether a value ends that has ended by the clock of a replica: this node's may be a little behind.</summary>
    private bool IsAboutToEnd(DottedVersionVectorSet versions) =>
        versions.FirstExpiresAtMs is > 0 and var end && end <= node.ClusterTime.NowMs + ClocksDifferMs;

    /// <summary>Whether nothing has ended after all: an end was put off, or the value replaced, which was a change of its own.</summary>
    private static bool IsStill(PendingChange change, ChangedState state) => change.Traits.HasFlag(ChangeTraits.IsExpiry) && state.IsWhole && state.Versions.IsLive;

    private static ChangeKind KindOf(ChangedState state, bool wasLive) =>
        state.Versions.IsLive ? (wasLive ? ChangeKind.Updated : ChangeKind.Created)
        : state.HasEnded ? ChangeKind.Expired
        : ChangeKind.Deleted;

    /// <summary>What a client was told last of some keys: each replica tells the same change.</summary>
    private sealed class ToldStates
    {
        private const int MaxKeys = 256;

        private readonly Dictionary<Key, (ulong Digest, RecordTag? Tag)> _states = [];

        internal bool Knows(Key key, ulong digest) => digest != 0 && _states.TryGetValue(key, out var state) && state.Digest == digest;

        /// <summary>When a value ends the record stays as it is, but not its tag.</summary>
        internal bool Knows(Key key, ulong digest, RecordTag? tag) => _states.TryGetValue(key, out var state) && state == (digest, tag);

        internal bool? WasLive(Key key) => _states.TryGetValue(key, out var state) ? state.Tag is not null : null;

        internal void Add(Key key, ulong digest, RecordTag? tag)
        {
            if (_states.Count >= MaxKeys && !_states.ContainsKey(key))
            {
                _states.Clear();
            }

            _states[key] = (digest, tag);
        }
    }
}
