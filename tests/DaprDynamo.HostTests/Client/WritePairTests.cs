using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using Xunit;
using Document = System.Collections.Generic.SortedDictionary<string, int>;

namespace DaprDynamo.HostTests.Client;

/// <summary>
/// Runs every pair of the client's write methods concurrently on one key of a healthy cluster. The pair must act like one of its two
/// orders, which the test also runs, or leave siblings or an error for the application to see.
/// </summary>
[Trait("Tier", "CI")]
public sealed class WritePairTests(WritePairTests.ThreeNodes cluster) : IClassFixture<WritePairTests.ThreeNodes>
{
    private const int RaceCount = 2;

    private static readonly TimeSpan FirstTtl = TimeSpan.FromHours(1);
    private static readonly TimeSpan LongerTtl = TimeSpan.FromHours(2);
    private static readonly PatchOptions MayCreate = new() { CreateIfMissing = true };

    /// <summary>The methods that write nothing, and the locks, whose keys and values belong to the client.</summary>
    private static readonly string[] OtherMethods =
    [
        "GetAsync", "ListAsync", "ListFolderAsync", "ListPageAsync", "WatchAsync", "GetWatchPositionAsync", "WaitForChangeAsync",
        "ListRangeAsync", "ListRangePageAsync", "AcquireLockAsync", "TryAcquireLockAsync", "FindAsync", "FindPageAsync", "CountAsync",
        "FollowAsync",
    ];

    /// <summary>Each write returns what its caller learns about its effect.</summary>
    private static readonly Dictionary<string, Func<Call, Task<object?>>> Writes = new(StringComparer.Ordinal)
    {
        ["CreateAsync"] = static async c => (await c.Client.CreateAsync(c.Key, c.Value)).Created,
        ["PutAsync"] = static c => Done(c.Client.PutAsync(c.Key, c.Value, c.Clock)),
        ["PutAsync, removing the expiry"] = static c => Done(c.Client.PutAsync(c.Key, c.Value, c.Clock, ValueExpiry.Never)),
        ["DeleteAsync"] = static async c => await c.Client.DeleteAsync(c.Key),

        // Like other unconditional writes, two deletes of the same values may both report success.
        ["DeleteAsync, with a clock"] = static c => Done(c.Client.DeleteAsync(c.Key, c.Clock)),
        ["DeleteAllAsync"] = static async c => await c.Client.DeleteAllAsync(c.Key),
        ["DeleteRangeAsync"] = static async c => await c.Client.DeleteRangeAsync(new(c.Key) { Start = c.Key }),
        ["RenewAsync"] = static async c => (await c.Client.RenewAsync<Document>(c.Key, LongerTtl)).Exists,
        ["TryCreateAsync"] = static async c => (await c.Client.TryCreateAsync(c.Key, c.Value)).Created,
        ["TryReplaceAsync"] = static async c => (await c.Client.TryReplaceAsync(c.Key, c.Value, c.ETag, ValueExpiry.Keep)).Replaced,
        ["TryDeleteAsync"] = static async c => await c.Client.TryDeleteAsync(c.Key, c.ETag),
        ["OverwriteAsync"] = static c => Done(c.Client.OverwriteAsync(c.Key, c.Value)),
        ["OverwriteAsync, keeping the expiry"] = static c => Done(c.Client.OverwriteAsync(c.Key, c.Value, ValueExpiry.Keep)),
        ["TryCreateSiblingsAsync"] = static async c => (await c.Client.TryCreateSiblingsAsync<Document>(c.Key, [new(c.Value)])).Created,
        ["OverwriteSiblingsAsync"] = static c => Done(c.Client.OverwriteSiblingsAsync<Document>(c.Key, [new(c.Value)])),
        ["IncrementAsync"] = static async c => (await c.Client.IncrementAsync(c.Key, path: "/count", options: MayCreate)).Incremented[0],
        ["PatchAsync"] = static async c => (await c.Client.PatchAsync(c.Key, c.Patch)).Applied,
        ["UpdateAsync"] = static c => Done(c.Client.UpdateAsync<Document>(c.Key, c.Merge)),
        ["MergeAsync"] = static c => Done(c.Client.MergeAsync<Document>(c.Key, c.Merge)),
        ["MergeAsync, with a TTL"] = static c => Done(c.Client.MergeAsync<Document>(c.Key, c.Merge, LongerTtl)),
        ["BatchAsync, deleting"] = static async c =>
        {
            var batch = new KeyBatch();
            var deleted = batch.Delete(c.Key);
            await c.Client.BatchAsync(batch);
            return deleted.Result;
        },
        ["TransactAsync, patching"] = static c => TransactAsync(c, transaction => transaction.Patch(c.Key, c.Patch, MayCreate)),
        ["TransactAsync, deleting"] = static c => TransactAsync(c, transaction => transaction.Delete(c.Key)),
        ["TransactAsync, computed"] = static async c => (await c.Client.TransactAsync(
            [c.Key], (read, transaction) => transaction.Overwrite(c.Key, c.Merge(read.Get<Document>(c.Key).Siblings)))).Committed,
    };

    public enum Start
    {
        Deleted,
        Created,
        Overwritten,
    }

    [Fact]
    public void Table_has_every_write_method() => Assert.Equal(
        typeof(IDaprDynamoClient).GetMethods().Select(static method => method.Name).Except(OtherMethods).Order(),
        Writes.Keys.Select(static name => name.Split(',')[0]).Distinct().Order());

    [Theory]
    [InlineData(Start.Deleted)]
    [InlineData(Start.Created)]
    [InlineData(Start.Overwritten)]
    public async Task No_pair_of_writes_loses_an_acknowledged_effect_silently(Start start)
    {
        var pairs = Writes.Keys.SelectMany(static (first, index) => Writes.Keys.Skip(index).Select(second => (first, second))).ToList();
        var races = new List<Race>();
        foreach (var some in pairs.Chunk(8))
        {
            races.AddRange((await Task.WhenAll(some.Select(pair => RunPairAsync(start, pair.first, pair.second)))).SelectMany(all => all));
        }

        var losses = races.Where(static race => !race.Outcome.IsConflictVisible && !race.MatchesAnOrder).Distinct().ToList();
        Assert.True(losses.Count == 0, string.Join('\n', losses));
        Assert.InRange(races.Count(static race => !race.Outcome.IsConflictVisible), races.Count * 2 / 3, races.Count);
    }

    private static async Task<object?> Done(Task write)
    {
        await write;
        return null;
    }

    /// <summary>The second key keeps the transaction from running as a single write.</summary>
    private static async Task<object?> TransactAsync(Call call, Action<KeyTransaction> add)
    {
        var transaction = new KeyTransaction();
        add(transaction);
        transaction.Overwrite($"other/{call.Name}/{call.Key}", 1);
        return (await call.Client.TransactAsync(transaction)).Committed;
    }

    private static async Task<object?> WriteAsync(string name, Call call)
    {
        try
        {
            return await Writes[name](call);
        }
        catch (DaprDynamoException)
        {
            call.HasSeenConflict = true;
            return "error";
        }
    }

    private async Task<List<Race>> RunPairAsync(Start start, string first, string second)
    {
        Outcome[] orders =
        [
            await RunAsync(start, async (a, b) => (await WriteAsync(first, a), await WriteAsync(second, b))),
            await RunAsync(start, async (a, b) =>
            {
                var earlier = await WriteAsync(second, b);
                return (await WriteAsync(first, a), earlier);
            }),
        ];
        var races = new List<Race>();
        for (var i = 0; i < RaceCount; i++)
        {
            var outcome = await RunAsync(start, async (a, b) =>
            {
                var results = await Task.WhenAll(WriteAsync(first, a), WriteAsync(second, b));
                return (results[0], results[1]);
            });
            races.Add(new(first, second, outcome, orders.Contains(outcome) || IsPutAfterDelete(first, second, outcome)));
        }

        return races;
    }

    /// <summary>
    /// Like a create, a put with a clock checks for a value before it writes. If a delete comes in between, both have their effect, where
    /// an earlier delete would have failed the put.
    /// </summary>
    private static bool IsPutAfterDelete(string first, string second, Outcome outcome) => first == "PutAsync"
        && second.Contains("delet", StringComparison.OrdinalIgnoreCase) && outcome is { Members: "[a, 1]", TtlHours: 1 };

    private async Task<Outcome> RunAsync(Start start, Func<Call, Call, Task<(object? First, object? Second)>> run)
    {
        var (client, key) = (cluster.Clients[0], Guid.NewGuid().ToString("N"));
        var value = new Document { ["count"] = 100 };
        var read = start == Start.Overwritten
            ? await client.OverwriteAsync(key, value, ttl: FirstTtl)
            : (await client.CreateAsync(key, value, FirstTtl)).Current;
        if (start == Start.Deleted)
        {
            await client.DeleteAsync(key, read.Clock);
        }

        var (a, b) = (new Call(client, "a", key, read.Clock!, read.ETag!), new Call(cluster.Clients[1], "b", key, read.Clock!, read.ETag!));
        var (first, second) = await run(a, b);
        var final = await client.GetAsync<Document>(key, quorum: 3);
        return new(
            first,
            second,
            string.Join(' ', final.Siblings.SelectMany(static sibling => sibling)),
            (int)Math.Round((final.ExpiresAt - DateTimeOffset.UtcNow)?.TotalHours ?? 0),
            final.HasConflict || a.HasSeenConflict || b.HasSeenConflict);
    }

    /// <summary>Three nodes, and two clients that do not share a queue of updates.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        private TestCluster? _cluster;

        internal DaprDynamoClient[] Clients { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            var started = await TestCluster.StartAsync(3);
            _cluster = started;
            Clients = [Connect(1), Connect(2)];

            DaprDynamoClient Connect(int number) => new(started.Http, LongTimeouts.Client with { BaseAddress = started[number].Address });
        }

        public async ValueTask DisposeAsync() => await _cluster!.DisposeAsync();
    }

    /// <summary>The arguments of one of the two writes, which come from a read before both.</summary>
    private sealed record Call(DaprDynamoClient Client, string Name, string Key, string Clock, string ETag)
    {
        internal Document Value => new() { [Name] = 1 };

        internal KeyPatch Patch => KeyPatch.FromMergePatch($$"""{"{{Name}}":1}""");

        internal bool HasSeenConflict { get; set; }

        internal Document Merge(IReadOnlyList<Document> siblings)
        {
            HasSeenConflict |= siblings.Count > 1;
            return new(siblings.Append(Value).SelectMany(static sibling => sibling).DistinctBy(static member => member.Key).ToDictionary());
        }
    }

    private sealed record Outcome(object? First, object? Second, string Members, int TtlHours, bool IsConflictVisible);

    private sealed record Race(string First, string Second, Outcome Outcome, bool MatchesAnOrder);
}
