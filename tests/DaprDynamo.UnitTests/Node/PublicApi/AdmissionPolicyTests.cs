using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public sealed class AdmissionPolicyTests
{
    private const int InitialLimit = 128;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly ClientId Heavy = new("heavy");
    private static readonly ClientId Light = new("light");

    private AdmissionPolicy _policy = new(maxConcurrentRequests: 2048, RequestTimeout);
    private TimeSpan _now;
    private int _keyCount;

    [Fact]
    public void Writes_that_a_backup_has_parked_reject_nothing_and_lower_no_limit()
    {
        var parked = EnterMany(InitialLimit, () => Demand.Of(Write()));
        _policy.AreWritesPaused = true;
        parked.AddRange(EnterMany(8 * InitialLimit, () => Demand.Of(Write())));
        _now += TimeSpan.FromMilliseconds(750);
        _policy.AreWritesPaused = false;

        Assert.DoesNotContain(parked, ticket => ticket.State is not (TicketState.Running or TicketState.Blocked));
        Assert.All(EnterMany(InitialLimit - 1, () => Demand.Of(Read())), ticket => Assert.True(IsRunning(ticket)));
        parked.ForEach(ticket => _policy.Leave(ticket, _now));
        Assert.Equal(InitialLimit, _policy.Small.Limit);
    }

    [Fact]
    public void Pause_must_end_well_before_a_parked_write_is_rejected()
    {
        _policy.AreWritesPaused = true;
        var parked = EnterMany(1024, () => Demand.Of(Write()));
        Assert.False(_policy.MustEndPause);

        parked.AddRange(EnterMany(512, () => Demand.Of(Write())));

        Assert.True(_policy.MustEndPause);
        Assert.DoesNotContain(parked, ticket => ticket.State is not (TicketState.Running or TicketState.Blocked));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Random_requests_keep_the_bounds_and_every_queued_one_gets_a_verdict()
    {
        var random = new Random(TestSeed.Value);
        var reached = new HashSet<TicketState>();
        for (var run = 0; run < 30; run++)
        {
            var max = random.GetItems([1, 8, 64, 2048], 1)[0];
            var keyCount = random.GetItems([1, 5, 1000], 1)[0];
            _policy = new(max, RequestTimeout);
            List<Ticket> inside = [];
            for (var step = 0; step < 500; step++)
            {
                _now += TimeSpan.FromMilliseconds(random.Next(5));
                if (inside.Count > 0 && random.Next(3) == 0)
                {
                    LeaveAndCheckDequeued(inside[random.Next(inside.Count)], inside);
                }
                else
                {
                    inside.Add(EnterAndCheckVerdict(RandomClient(random), RandomDemand(random, keyCount)));
                }

                inside.RemoveAll(ticket => ticket.State == TicketState.Outside);
                reached.UnionWith(inside.Select(ticket => ticket.State));
                Assert.All(Enum.GetValues<WorkClass>(), work => Assert.Equal(PermitsOf(inside, work), _policy.PermitsOf(work).InUse));
                Assert.DoesNotContain(
                    inside,
                    each => each.State == TicketState.QueuedForPermits && _policy.PermitsOf(each.Demand.Class).HasRoomFor(each.Client));

                // The limit of running large transactions is fixed, so it has a bound of its own.
                var large = _policy.PermitsOf(WorkClass.LargeTransaction);
                Assert.InRange(inside.Count(each => each.Grant.Pool != large), 0, (5 * max) + 4);
                Assert.InRange(large.InUse, 0, 2 * large.Limit);
            }

            while (inside.Find(ticket => ticket is { IsQueued: false, State: not TicketState.Outside }) is { } running)
            {
                LeaveAndCheckDequeued(running, inside);
            }

            Assert.True(_policy.IsEmpty);
        }

        Assert.Equal(Enum.GetValues<TicketState>().Length - 1, reached.Count);
    }

    [Fact]
    public void Client_that_holds_more_is_rejected_whenever_one_that_holds_less_is()
    {
        var random = new Random(TestSeed.Value);
        var pool = new PermitPool(limit: 32);
        var held = Enumerable.Range(0, 6).ToDictionary(number => new ClientId($"client-{number}"), _ => new Stack<Grant>());
        for (var step = 0; step < 10_000; step++)
        {
            var (client, grants) = held.ElementAt(Math.Min(random.Next(6), random.Next(6)));
            if (grants.Count > 0 && random.Next(3) == 0)
            {
                pool.Return(client, grants.Pop());
            }
            else if (pool.HasRoomFor(client))
            {
                grants.Push(pool.Take(client, count: 1));
            }

            var verdicts = held.OrderBy(pair => pair.Value.Count).Select(pair => pool.HasRoomFor(pair.Key)).ToList();
            Assert.Equal(verdicts.OrderDescending(), verdicts);
            Assert.InRange(pool.InUse, 0, 48);
        }
    }

    [Fact]
    public void Light_client_gets_half_of_the_limit_even_if_the_limit_has_just_fallen()
    {
        EnterMany(InitialLimit, () => Demand.Of(Read()));
        _policy.Small.Limit = InitialLimit / 2;

        Assert.Equal(InitialLimit / 4, EnterMany(InitialLimit, () => Demand.Of(Read()), Light).Count(IsRunning));
    }

    [Fact]
    public void Callers_without_a_name_cannot_lock_out_a_named_client()
    {
        var callers = Enumerable.Range(0, 1000).Select(label => Enter(Demand.Of(Read()), new(Name: null, label))).ToList();

        Assert.Equal(InitialLimit * 5 / 4, callers.Count(IsRunning));
        Assert.Equal(InitialLimit / 4, EnterMany(InitialLimit, () => Demand.Of(Read()), Light).Count(IsRunning));
    }

    [Fact]
    public void Slow_bulk_work_lowers_only_its_own_limit_and_still_progresses()
    {
        for (var round = 0; round < 20; round++)
        {
            var pages = EnterMany(15, () => Demand.OfPage(1000));
            foreach (var page in pages)
            {
                Assert.True(IsRunning(page));
                _now += TimeSpan.FromSeconds(1);
                _policy.Leave(page, _now);
            }
        }

        Assert.Equal((InitialLimit, 0), (_policy.Small.Limit, _policy.Small.InUse));
        Assert.InRange(_policy.PermitsOf(WorkClass.Bulk).Limit, AdaptiveLimit.MinConcurrencyLimit, InitialLimit - 1);
    }

    [Fact]
    public void Filtered_pages_queue_behind_each_other_but_block_no_plain_page()
    {
        var filtered = EnterMany(20, () => Demand.OfPage(1000, isFiltered: true));

        Assert.True(filtered[^1].IsQueued);
        Assert.True(IsRunning(Enter(Demand.OfPage(1000))));
    }

    [Fact]
    public void Largest_transactions_queue_behind_each_other_but_block_no_other_work()
    {
        var transactions = EnterMany(3, () => Demand.OfTransaction(Writes(10_000)));
        var keyOfQueued = transactions[^1].Demand.Operations[0];
        Demand[] others = [Demand.OfPage(1000), Demand.OfBatch(Writes(40)), Demand.OfTransaction(Writes(40)), Demand.Of(keyOfQueued)];

        Assert.Equal([true, true, false], transactions.Select(IsRunning));
        Assert.All(others, demand => Assert.True(IsRunning(Enter(demand))));
    }

    [Fact]
    public void Two_large_batches_run_at_a_time_and_the_client_that_holds_least_is_next()
    {
        var batches = EnterMany(12, () => Demand.OfBatch(Writes(1000)));
        var overdraft = Enter(Demand.OfBatch(Writes(1000)), new("other"));
        var list = Enter(Demand.OfPage(1000), Light);
        Assert.Equal(2, batches.Count(IsRunning));
        Assert.True(list.IsQueued);

        _policy.Leave(batches[0], _now);

        Assert.Equal(list, _policy.Leave(overdraft, _now)![0]);
    }

    [Fact]
    public void Burst_of_lists_is_queued_whatever_their_limit() =>
        Assert.DoesNotContain(EnterMany(500, () => Demand.OfPage(1000)), page => page.State == TicketState.Outside);

    [Fact]
    public void Hot_key_costs_one_permit_and_rejects_only_what_exceeds_its_queue()
    {
        var writes = EnterMany(AdmissionPolicy.KeyWindow + AdmissionPolicy.MaxQueuedPerKey + 1, () => Demand.Of(Write("hot")));

        Assert.Equal(1, _policy.Small.InUse);
        Assert.Equal(AdmissionPolicy.MaxQueuedPerKey, writes.Count(write => write.IsQueued));
        Assert.Equal(writes[^1], Assert.Single(writes, write => write.State == TicketState.Outside));
        Assert.Equal([writes[AdmissionPolicy.KeyWindow]], _policy.Leave(writes[0], _now));

        _now += RequestTimeout;
        writes.ForEach(write => _policy.Leave(write, _now));
        Assert.Equal(InitialLimit, _policy.Small.Limit);
    }

    [Fact]
    public void Request_is_rejected_immediately_if_its_keys_queue_does_not_move()
    {
        EnterMany(AdmissionPolicy.KeyWindow + 1, () => Demand.Of(Write("hot")));
        _now += RequestTimeout * 0.45;

        Assert.Equal(TicketState.Outside, Enter(Demand.Of(Write("hot"))).State);
    }

    [Fact]
    public void Few_large_values_of_one_key_are_in_flight()
    {
        var writes = EnterMany(64, () => Demand.Of(Write("hot", sizeBytes: 1024 * 1024)));

        Assert.Equal(4, writes.Count(write => !write.IsQueued));
    }

    [Fact]
    public void Requests_behind_locks_from_another_node_free_their_permits_and_keep_the_limit()
    {
        var blocked = EnterMany(InitialLimit - 1, () => Demand.Of(Write()));
        _now += TimeSpan.FromSeconds(1);
        var reads = EnterMany(InitialLimit, () => Demand.Of(Read()));
        blocked.ForEach(write => _policy.Leave(write, _now));

        Assert.All(reads, read => Assert.True(IsRunning(read)));
        Assert.Equal(InitialLimit, _policy.Small.Limit);
    }

    // Slow writes look like blocked ones, which must not disable the adaptive limit.
    [Theory]
    [InlineData(30, 1.5)]
    [InlineData(30, 4)]
    [InlineData(300, 1.5)]
    [InlineData(300, 4)]
    public void Overload_by_linearizable_writes_does_not_end_in_timeouts(int capacityPerSecond, double loadFactor)
    {
        var inEngine = new Queue<(Ticket Ticket, TimeSpan StartedAt, TimeSpan EndsAt)>();
        var freeAt = TimeSpan.Zero;
        var lastLatency = TimeSpan.Zero;
        for (; _now < TimeSpan.FromSeconds(60); _now += TimeSpan.FromSeconds(1 / (capacityPerSecond * loadFactor)))
        {
            while (inEngine.TryPeek(out var first) && first.EndsAt <= _now)
            {
                lastLatency = first.EndsAt - first.StartedAt;
                _policy.Leave(inEngine.Dequeue().Ticket, _now);
            }

            var write = Enter(Demand.Of(Write()));
            if (IsRunning(write))
            {
                freeAt = (freeAt > _now ? freeAt : _now) + TimeSpan.FromSeconds(1.0 / capacityPerSecond);
                inEngine.Enqueue((write, _now, freeAt));
            }
        }

        Assert.InRange(lastLatency, TimeSpan.Zero, RequestTimeout / 2);
    }

    private static bool IsRunning(Ticket ticket) => ticket.State == TicketState.Running;

    private static int PermitsOf(List<Ticket> tickets, WorkClass work) =>
        tickets.Where(ticket => IsRunning(ticket) && ticket.Demand.Class == work).Sum(ticket => ticket.Grant.Count);

    private static ClientId RandomClient(Random random) => random.GetItems([Heavy, Heavy, Light, new(null, 1), new(null, 2)], 1)[0];

    private Demand RandomDemand(Random random, int keyCount)
    {
        var size = random.GetItems([1, 2, Demand.MaxSmallOperations, Demand.MaxSmallOperations + 1, 200], 1)[0];
        return random.Next(8) switch
        {
            0 => Demand.OfPage(size),
            1 => Demand.OfBatch([.. Enumerable.Range(0, size).Select(_ => random.Next(2) == 0 ? Read(NextKey()) : Write(NextKey()))]),
            2 => Demand.OfTransaction([.. Enumerable.Range(0, size).Select(_ => Write(NextKey()))]),
            3 or 4 => Demand.Of(Read(NextKey())),
            _ => Demand.Of(Write(NextKey())),
        };

        string NextKey() => $"key-{random.Next(keyCount)}";
    }

    private Ticket EnterAndCheckVerdict(ClientId client, Demand demand)
    {
        var wasEmpty = _policy.IsEmpty;
        var (smallInUse, smallLimit) = (_policy.Small.InUse, _policy.Small.Limit);
        var ticket = Enter(demand, client);
        Assert.True(IsRunning(ticket) || !wasEmpty);
        Assert.True(_policy.Small.InUse <= smallInUse || (IsRunning(ticket) && demand.IsSmall));
        Assert.True(IsRunning(ticket) || !demand.IsSmall || ticket.IsContended || smallInUse >= smallLimit);
        return ticket;
    }

    private void LeaveAndCheckDequeued(Ticket ticket, List<Ticket> inside)
    {
        var queued = inside.Where(other => other.IsQueued && other != ticket).ToList();
        var smallLimit = _policy.Small.Limit;
        var showsLoad = ticket is { Demand.IsSmall: true, IsContended: false };

        var dequeued = _policy.Leave(ticket, _now) ?? [];

        Assert.Equal(queued.Count(other => !other.IsQueued), dequeued.Count);
        Assert.True(dequeued.ToHashSet().SetEquals(queued.Where(other => !other.IsQueued)));
        Assert.True(showsLoad || _policy.Small.Limit == smallLimit);
        Assert.Null(_policy.Leave(ticket, _now));
    }

    private Ticket Enter(Demand demand, ClientId? client = null)
    {
        var ticket = new Ticket(client ?? Heavy, demand);
        _policy.Enter(ticket, _now);
        return ticket;
    }

    private List<Ticket> EnterMany(int count, Func<Demand> create, ClientId? client = null) =>
        [.. Enumerable.Range(0, count).Select(_ => Enter(create(), client))];

    private KeyOperation Read(string? key = null) => new ReadKey(KeyOf(key), Quorum: null);

    private KeyOperation Write(string? key = null, int sizeBytes = 1) =>
        WriteKey.Linearizable(KeyOf(key), quorum: null, new byte[sizeBytes], Condition.None);

    private KeyOperation[] Writes(int count) => [.. Enumerable.Range(0, count).Select(_ => Write())];

    private Key KeyOf(string? text) => Key.FromText(text ?? $"unique-{++_keyCount}");
}
