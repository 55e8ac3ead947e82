using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

public sealed class KeyProposerTableTests : IAsyncLifetime
{
    private const int Limit = 100;

    private ScriptedProposer _host = null!;
    private KeyProposerTable _table = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await ScriptedProposer.CreateAsync();
        _table = new(_host, Limit, new(maxSizeBytes: 0));
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(20)]
    public void Table_stays_at_its_limit_while_clients_add_keys_and_reuse_old_ones(int reusesPerNewKey)
    {
        var random = new Random(reusesPerNewKey);
        for (var i = 0; i < 50 * Limit; i++)
        {
            Use($"new/{i}");
            for (var reuse = 0; reuse < reusesPerNewKey; reuse++)
            {
                Use($"old/{random.Next(Limit)}");
            }
        }

        Assert.Equal(Limit, _table.Count);
    }

    [Fact]
    public void Frequently_used_key_keeps_its_proposer_during_a_scan()
    {
        var used = Use("used");
        for (var i = 0; i < Limit; i++)
        {
            Scan($"later/{i}", Limit / 10);
            Assert.Same(used, Use("used"));
        }
    }

    [Fact]
    public void Busy_proposers_are_kept_beyond_the_limit_until_they_are_idle()
    {
        var busy = Enumerable.Range(0, 2 * Limit).Select(i => EnqueueOverdueRead($"busy/{i}")).ToList();
        Scan("during", Limit);
        Assert.Equal(busy, Enumerable.Range(0, 2 * Limit).Select(i => _table.Find(Key.FromText($"busy/{i}"))));

        busy.ForEach(proposer => proposer.Step());
        busy.ForEach(_table.OnIdle);
        Scan("after", Limit);

        Assert.Equal(Limit, _table.Count);
    }

    [Fact]
    public void Idle_proposer_is_removed_if_it_knows_at_most_its_ballot()
    {
        var table = new KeyProposerTable(_host, Limit, new(maxSizeBytes: 1_000));
        var leadership = new Leadership(_host.Node.Members.Current.RingStep, new(3, 4), PreparedAt: 5) { HasCommitted = true };
        var (blank, prepared) = (table.GetOrCreate(Key.FromText("blank")), table.GetOrCreate(Key.FromText("prepared")));
        prepared.State.OnPrepared(leadership);

        table.OnIdle(blank);
        table.OnIdle(prepared);

        Assert.Equal(0, table.Count);
        Assert.Equal(leadership, table.GetOrCreate(prepared.Key).State.Leadership);
    }

    /// <summary>Leaves the key's proposer with something to remember.</summary>
    private KeyProposer Use(string key)
    {
        var proposer = _table.GetOrCreate(Key.FromText(key));
        proposer.State.OnPromiseSeen(new(1, 1));
        _table.OnIdle(proposer);
        return proposer;
    }

    private void Scan(string prefix, int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            Use($"{prefix}/{i}");
        }
    }

    private KeyProposer EnqueueOverdueRead(string key)
    {
        var proposer = _table.GetOrCreate(Key.FromText(key));
        var read = new RunningOperation(_host.Node.Members.Current, new ReadKey(Key.FromText(key), null), Deadline: default, Calls: null);
        proposer.Enqueue(new(read, _host.Node));
        return proposer;
    }
}
