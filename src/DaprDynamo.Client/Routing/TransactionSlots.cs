namespace DaprDynamo.Client.Routing;

/// <summary>
/// Limits a client's transactions in flight that write one key. Thousands of attempts would slow the nodes down until even their rejections
/// came too late. A transaction waits only for its first busy key, and holds no slot meanwhile, so it neither starves nor holds up its
/// other keys. In return, those can briefly exceed the limit. Thread-safe.
/// </summary>
internal sealed class TransactionSlots
{
    private const int SlotsPerKey = 8;

    // An idle key has no entry. Guarded by itself.
    private readonly Dictionary<string, KeySlots> _slotsByKey = new(StringComparer.Ordinal);

    /// <summary>Requests a slot of each key. The keys must be distinct.</summary>
    internal Ticket Request(IReadOnlyList<string> keys)
    {
        var ticket = new Ticket(this, keys);
        lock (_slotsByKey)
        {
            ticket.BusyKey = keys.FirstOrDefault(key => _slotsByKey.GetValueOrDefault(key)?.UsedCount >= SlotsPerKey);
            if (ticket.BusyKey is { } busyKey)
            {
                _slotsByKey[busyKey].Waiting.AddLast(ticket.Entry);
            }
            else
            {
                Grant(ticket);
            }
        }

        return ticket;
    }

    private void Grant(Ticket ticket)
    {
        foreach (var key in ticket.Keys)
        {
            _slotsByKey.TryAdd(key, new());
            _slotsByKey[key].UsedCount++;
        }

        ticket.Entry.List?.Remove(ticket.Entry);
        ticket.BusyKey = null;
        ticket.Granted.SetResult();
    }

    private void Release(Ticket ticket)
    {
        lock (_slotsByKey)
        {
            if (ticket.Entry.List is { } queue)
            {
                queue.Remove(ticket.Entry);
                return;
            }

            // Select all successors before granting any. Otherwise the first key's successor could fill the second key every time.
            var successors = new List<Ticket>();
            foreach (var key in ticket.Keys)
            {
                var slots = _slotsByKey[key];
                slots.UsedCount--;
                if (slots is { UsedCount: < SlotsPerKey, Waiting.First: { } next })
                {
                    successors.Add(next.Value);
                }
                else if (slots.UsedCount == 0)
                {
                    _slotsByKey.Remove(key);
                }
            }

            successors.ForEach(Grant);
        }
    }

    /// <summary>A transaction's slots, or its position in the queue of a busy key. It must be disposed exactly once.</summary>
    internal sealed class Ticket : IDisposable
    {
        private readonly TransactionSlots _owner;

        internal Ticket(TransactionSlots owner, IReadOnlyList<string> keys)
        {
            _owner = owner;
            Keys = keys;
            Entry = new(this);
        }

        internal IReadOnlyList<string> Keys { get; }

        internal LinkedListNode<Ticket> Entry { get; }

        internal TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The key for which the transaction waits; null if it has its slots.</summary>
        internal string? BusyKey { get; set; }

        public void Dispose() => _owner.Release(this);
    }

    private sealed class KeySlots
    {
        internal int UsedCount { get; set; }

        internal LinkedList<Ticket> Waiting { get; } = [];
    }
}
