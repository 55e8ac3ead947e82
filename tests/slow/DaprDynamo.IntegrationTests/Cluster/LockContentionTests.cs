using System.Diagnostics;
using DaprDynamo.Client;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Sixteen clients contend for one lock while node processes are killed and frozen.</summary>
[Trait("Tier", "Release")]
public sealed class LockContentionTests(ITestOutputHelper output)
{
    private const int Clients = 16;
    private const string Name = "contended";
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(5);

    private readonly List<LockLease> _leases = [];
    private readonly HashSet<int> _winners = [];
    private int _overlaps;
    private Task _contending = Task.CompletedTask;
    private TaskCompletionSource<Holder>? _holderWanted;

    private int Acquisitions
    {
        get
        {
            lock (_leases)
            {
                return _leases.Count;
            }
        }
    }

    [Fact]
    public async Task No_two_clients_hold_an_uncancelled_lease_while_nodes_fail()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { UsesProductTimeouts = true });
        using var stop = new CancellationTokenSource();
        _contending = Task.WhenAll(Enumerable.Range(0, Clients).Select(number => ContendAsync(cluster, number, stop.Token)));
        try
        {
            await WaitForAcquisitionsAsync("no fault");
            await HoldBeyondTheTtlAsync(cluster);

            // Kill and freeze each node in turn. Every node is a replica of the lock's key, so one of these rounds hits the key's Paxos
            // proposer.
            foreach (var node in cluster.Nodes)
            {
                await node.KillAsync();
                await WaitForAcquisitionsAsync($"{node.Id} killed");
                await node.RestartAsync();

                node.Freeze();
                await WaitForAcquisitionsAsync($"{node.Id} frozen");
                node.Thaw();
                await WaitForAcquisitionsAsync($"{node.Id} thawed");

                await DisconnectTheHolderAsync();
            }

            await FreezeAMajorityAsync(cluster);
        }
        finally
        {
            await stop.CancelAsync();
            await _contending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            output.WriteLine($"{Acquisitions} acquisitions by {_winners.Count} clients, {_overlaps} overlaps.");
            output.WriteLine(cluster.Output(linesOfEach: 10));
        }

        await _contending;
        Assert.Equal(0, _overlaps);
        Assert.InRange(_winners.Count, Clients / 2, Clients);
    }

    /// <summary>
    /// Makes a client hold the lock until its lease has been renewed for more than one TTL, or has been cancelled. No other client may
    /// acquire the lock unless the lease's cancellation token is cancelled first.
    /// </summary>
    private async Task HoldBeyondTheTtlAsync(NodeCluster cluster)
    {
        var holder = await NextHolderAsync();
        var client = new DaprDynamoClient(cluster.Http, new() { BaseAddress = cluster.Nodes[0].Address });
        var first = await client.GetAsync<string>(Name, ReadConsistency.Strong);
        await Poll.UntilAsync(
            async () => holder.Lease.CancellationToken.IsCancellationRequested
                || (await client.GetAsync<string>(Name)).ExpiresAt > first.ExpiresAt + Ttl,
            () => "The lease was neither renewed nor cancelled.");
        output.WriteLine($"Held beyond the TTL: {holder.Lease.IsHeld}.");
        holder.Done.SetResult();
    }

    /// <summary>
    /// Disconnects the lock's holder, which can then neither renew nor release it. The holder's own deadline must cancel the lease before
    /// another client acquires the lock.
    /// </summary>
    private async Task DisconnectTheHolderAsync()
    {
        var holder = await NextHolderAsync();
        holder.Network.IsDisconnected = true;
        await WaitForAcquisitionsAsync("holder disconnected");
        holder.Network.IsDisconnected = false;
        holder.Done.SetResult();
    }

    private async Task FreezeAMajorityAsync(NodeCluster cluster)
    {
        var holder = await NextHolderAsync();
        cluster.Nodes[0].Freeze();
        cluster.Nodes[1].Freeze();
        await Poll.UntilAsync(() => holder.Lease.CancellationToken.IsCancellationRequested, () => "The lease outlived the majority.");
        cluster.Nodes[0].Thaw();
        cluster.Nodes[1].Thaw();
        await WaitForAcquisitionsAsync("majority thawed");
        holder.Done.SetResult();
    }

    /// <summary>Makes the next client that acquires the lock keep its lease until <see cref="Holder.Done"/>.</summary>
    private Task<Holder> NextHolderAsync()
    {
        var wanted = new TaskCompletionSource<Holder>(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _holderWanted, wanted);
        return wanted.Task.WithTimeoutAsync(() => "No client acquired the lock.");
    }

    private async Task WaitForAcquisitionsAsync(string phase)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var target = Acquisitions + Clients;
        await Poll.UntilAsync(
            () => Acquisitions >= target || _contending.IsCompleted,
            () => $"Only {Acquisitions} of {target} acquisitions with {phase}.",
            progress: () => Acquisitions);
        Assert.False(_contending.IsCompleted, $"The clients stopped: {_contending.Exception}");
        output.WriteLine($"{phase}: {Clients} acquisitions in {Stopwatch.GetElapsedTime(startedAt).TotalSeconds:0.0} s.");
    }

    private async Task ContendAsync(NodeCluster cluster, int number, CancellationToken stop)
    {
        var network = new Network();
        using var http = new HttpClient(network);
        var client = new DaprDynamoClient(http, new() { Nodes = [.. cluster.Nodes.Select(static node => node.Address.ToString())] });
        var random = new Random(TestSeed.Value + number);
        try
        {
            while (true)
            {
                await using var lease = await client.AcquireLockAsync(Name, Ttl, stop).ConfigureAwait(false);
                Record(number, lease);
                var holder = new Holder(lease, network, new(TaskCreationOptions.RunContinuationsAsynchronously));
                var wanted = Interlocked.Exchange(ref _holderWanted, null);
                wanted?.SetResult(holder);

                // Hold the lock for a random time to simulate work or, if the test asked for this holder, until the test releases it.
                await (wanted is null ? Task.Delay(random.Next(50), stop) : holder.Done.Task.WaitAsync(stop)).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Ignore the cancellation, which only means that the test is over.
        }
    }

    /// <summary>
    /// Records a new lease, and counts each earlier lease that is not yet cancelled as an overlap. Cancellation is permanent, so it
    /// suffices to check whenever a lease begins.
    /// </summary>
    private void Record(int number, LockLease lease)
    {
        lock (_leases)
        {
            var rivals = _leases.Count(static earlier => !earlier.CancellationToken.IsCancellationRequested);
            _overlaps += lease.CancellationToken.IsCancellationRequested ? 0 : rivals;
            _leases.Add(lease);
            _winners.Add(number);
        }
    }

    private sealed record Holder(LockLease Lease, Network Network, TaskCompletionSource Done);

    private sealed class Network() : DelegatingHandler(new SocketsHttpHandler())
    {
        private volatile bool _isDisconnected;

        internal bool IsDisconnected
        {
            get => _isDisconnected;
            set => _isDisconnected = value;
        }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            IsDisconnected ? throw new HttpRequestException(HttpRequestError.ConnectionError) : base.SendAsync(request, cancellationToken);
    }
}
