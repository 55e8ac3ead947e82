using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.UnitTests.Storage;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Cluster;

public sealed class KeyListerTests : IAsyncDisposable
{
    private static readonly PartitionSpace Space = new(4);

    private readonly ManualTime _time = new();
    private readonly MemoryRecordStore _store = new(Space);

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Pages_contain_every_live_key_once_in_order()
    {
        var live = new List<string>();
        for (var number = 0; number < 300; number++)
        {
            var text = $"key/{number:000}";
            await _store.ChangeAsync(Key(text), number % 3 == 0 ? Write("v") : _ => Tombstone(), CancellationToken.None);
            live.AddRange(number % 3 == 0 ? [text] : []);
        }

        foreach (var text in new[] { "key", "key/", "kez", "a" })
        {
            await _store.ChangeAsync(Key(text), Write("v"), CancellationToken.None);
        }

        foreach (var limit in new[] { 1, 7, 500 })
        {
            foreach (var maxDeleted in new[] { 1, 20, 10_000 })
            {
                Assert.Equal(["key/", .. live], await ListAllAsync("key/", limit, maxDeleted));
                Assert.Equal(["a", "key", "key/", .. live, "kez"], await ListAllAsync(null, limit, maxDeleted));
            }
        }
    }

    [Theory]
    [InlineData(10_500, 0)]
    [InlineData(300, 200_000)]
    public async Task Filtered_pages_are_bounded_and_together_contain_every_match(int keyCount, int paddingSizeBytes)
    {
        var (filter, padding) = (ValueFilter.Parse("@[0] == 0"), new string('x', paddingSizeBytes));
        int[] matching = [0, 1, 2, keyCount - 2];
        var (match, mismatch) = (Write($"[0,\"{padding}\"]"), Write($"[1,\"{padding}\"]"));
        for (var number = 0; number < keyCount; number++)
        {
            await _store.ChangeAsync(Key($"{number:00000}"), matching.Contains(number) ? match : mismatch, CancellationToken.None);
        }

        var lister = await CreateListerAsync(maxDeleted: 100);
        var request = new ListKeys([0, 1, 2, 3], default, 10) { Filter = filter };
        var first = await lister.ListAsync(request, Deadline.After(TimeSpan.FromSeconds(1), _time), CancellationToken.None);

        Assert.True(first is KeysListed { Keys.Length: 3, ScannedUpTo: not null });
        Assert.Equal(matching.Select(number => $"{number:00000}"), await ListAllAsync(null, limit: 2, maxDeleted: 100, filter));
    }

    [Fact]
    public async Task Page_ends_early_after_skipping_the_maximum_number_of_keys()
    {
        var otherKeys = StoreKeys.Numbered("", 8000).Where(key => Space.PartitionOf(key) != Space.PartitionOf(Key("last")));
        await _store.ChangeAllAsync(otherKeys, Write("v"));
        await _store.ChangeAsync(Key("last"), Write("v"), CancellationToken.None);
        var lister = await CreateListerAsync(maxDeleted: 1000);
        var request = new ListKeys([Space.PartitionOf(Key("last"))], default, 10);
        var deadline = Deadline.After(TimeSpan.FromSeconds(1), _time);

        var first = Assert.IsType<KeysListed>(await lister.ListAsync(request, deadline, CancellationToken.None));
        var second = Assert.IsType<KeysListed>(
            await lister.ListAsync(request with { Range = new(After: first.ScannedUpTo) }, deadline, CancellationToken.None));

        Assert.Empty(first.Keys);
        Assert.NotNull(first.ScannedUpTo);
        Assert.Equal((Key("last"), null), (Assert.Single(second.Keys).Key, second.ScannedUpTo));
    }

    [Fact]
    public async Task Full_page_behind_tombstones_takes_one_scan_of_the_store()
    {
        await _store.ChangeAllAsync(StoreKeys.Numbered("a", 5000), _ => Tombstone());
        await _store.ChangeAllAsync(StoreKeys.Numbered("b", 600), Write("v"));
        var lister = await CreateListerAsync(maxDeleted: 0);

        // A lister that may skip no key stops after its first scan.
        var page = Assert.IsType<KeysListed>(await lister.ListAsync(
            new ListKeys([0, 1, 2, 3], default, 500), Deadline.After(TimeSpan.FromSeconds(1), _time), CancellationToken.None));

        Assert.Equal(StoreKeys.Numbered("b", 500), page.Keys.Select(listed => listed.Key));
    }

    [Fact]
    public async Task Listing_past_its_deadline_fails_instead_of_returning_an_empty_page()
    {
        await _store.ChangeAsync(Key("a"), Write("v"), CancellationToken.None);
        var response = await (await CreateListerAsync(10_000)).ListAsync(
            new ListKeys([0, 1, 2, 3], default, 10), Deadline.After(TimeSpan.Zero, _time), CancellationToken.None);

        Assert.Equal(PeerFailureKind.Overloaded, Assert.IsType<PeerFailure>(response).Kind);
    }

    [Fact]
    public async Task Filter_is_never_evaluated_on_the_stack_of_its_caller()
    {
        using var isCaller = new ThreadLocal<bool> { Value = true };

        var turn = new FilterTurns(_time).RunAsync<bool>(() => new([isCaller.Value]), Deadline.Never, CancellationToken.None);
        isCaller.Value = false;

        Assert.False(Assert.Single((await turn)!));
    }

    [Fact]
    public async Task Cancelled_filter_keeps_a_turn_that_has_begun_and_skips_one_that_has_not()
    {
        var turns = new FilterTurns(_time);
        using var disconnected = new CancellationTokenSource();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var costly = new TaskCompletionSource<bool[]>();
        var running = turns.RunAsync(EvaluateAsync, Deadline.Never, disconnected.Token);
        var queued = turns.RunAsync<bool>(() => throw new InvalidOperationException("Evaluated."), Deadline.Never, disconnected.Token);
        await begun.Task;

        await disconnected.CancelAsync();

        Assert.False(running.IsCompleted || queued.IsCompleted);
        costly.SetResult([true]);
        Assert.True(Assert.Single((await running)!));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queued);

        ValueTask<bool[]> EvaluateAsync()
        {
            begun.SetResult();
            return new(costly.Task);
        }
    }

    [Theory]
    [InlineData(0, OperationStatus.Found, OperationStatus.NotFound)]
    [InlineData(2, OperationStatus.Overloaded, OperationStatus.Overloaded)]
    public async Task Busy_turn_delays_the_filters_of_replica_and_coordinator_but_no_plain_list(
        int busySeconds, OperationStatus matching, OperationStatus other)
    {
        var (turns, filter) = (new FilterTurns(_time), ValueFilter.Parse("@ == 1"));
        var deadline = Deadline.After(TimeSpan.FromSeconds(1), _time);
        var lister = await KeyListers.CreateAsync(_store, Space, _time, new(), turns);
        var request = new ListKeys([0, 1, 2, 3], default, 10);
        OperationResult[] reads = [await StoreAsync("1"), await StoreAsync("2"), new(OperationStatus.Failed, "n", OperationEffect.None)];
        var costly = new TaskCompletionSource<bool[]>();
        var busy = turns.RunAsync<bool>(() => new(costly.Task), Deadline.Never, CancellationToken.None);

        var onReplica = lister.ListAsync(request with { Filter = filter }, deadline, CancellationToken.None);
        var onCoordinator = turns.ApplyAsync(reads, filter, deadline, CancellationToken.None);
        var plain = await lister.ListAsync(request, deadline, CancellationToken.None);

        Assert.Equal(2, Assert.IsType<KeysListed>(plain).Keys.Length);
        Assert.False(onReplica.IsCompleted || onCoordinator.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(busySeconds));
        costly.SetResult([]);
        await busy;
        Assert.Equal([matching, other, OperationStatus.Failed], (await onCoordinator).Select(read => read.Status));
        Assert.Equal(matching == OperationStatus.Found, await onReplica is KeysListed { Keys.Length: 1 });

        async Task<OperationResult> StoreAsync(string json) => new(OperationStatus.Found, "n", OperationEffect.None)
        {
            Versions = (await _store.ChangeAsync(Key(json), Write(json), CancellationToken.None))!.Versions,
        };
    }

    private Task<KeyLister> CreateListerAsync(int maxDeleted) =>
        KeyListers.CreateAsync(_store, Space, _time, new() { MaxTombstonesSkippedPerPage = maxDeleted });

    private async Task<List<string>> ListAllAsync(string? prefix, int limit, int maxDeleted, ValueFilter? filter = null)
    {
        var lister = await CreateListerAsync(maxDeleted);
        var all = new List<string>();
        Key? after = null;
        do
        {
            var request = new ListKeys([0, 1, 2, 3], new(prefix is null ? null : Key(prefix), after), limit) { Filter = filter };
            var page = Assert.IsType<KeysListed>(
                await lister.ListAsync(request, Deadline.After(TimeSpan.FromSeconds(1), _time), CancellationToken.None));
            Assert.InRange(page.Keys.Length, 0, limit);
            all.AddRange(page.Keys.Select(key => key.Key.ToString()));
            after = page.ScannedUpTo ?? (page.Keys.Length == limit ? page.Keys[^1].Key : null);
        }
        while (after is not null);
        return all;
    }
}
