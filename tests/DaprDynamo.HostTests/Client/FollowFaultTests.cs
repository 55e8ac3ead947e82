using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Testing;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Testing;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Fakes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Follows three real nodes through seeded writes and faults. Each write has a higher value than all before it.</summary>
[Trait("Tier", "CI")]
public sealed class FollowFaultTests : IAsyncLifetime
{
    private const string Prefix = "orders/";

    private readonly Random _random = new(TestSeed.Value);
    private readonly ConcurrentDictionary<string, RecordStoreFactory> _stores = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _copy = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _caughtUp = new();
    private DaprDynamoTestCluster _cluster = null!;
    private volatile Task _callerPause = Task.CompletedTask;
    private volatile bool _isCutOff;
    private int _lastValue;
    private int _lists;

    public async ValueTask InitializeAsync()
    {
        var options = new DaprDynamoTestClusterOptions
        {
            Settings = { ["RequestTimeoutMs"] = PatientCluster.CreateOptions().Settings["RequestTimeoutMs"] },
            ConfigureServices = services => services.AddSingleton<IStartupFilter>(provider =>
            {
                _stores[provider.GetRequiredService<NodeOptions>().NodeId] = provider.GetRequiredService<RecordStoreFactory>();
                return new NoFilter();
            }),
        };
        _cluster = await DaprDynamoTestCluster.StartAsync(options);
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Follower_ends_with_the_contents_of_the_store()
    {
        using var http = new HttpClient(new InterceptingHandler(InterceptAsync)) { Timeout = Timeout.InfiniteTimeSpan };
        var client = new DaprDynamoClient(http, new() { Nodes = [.. _cluster.Addresses] });
        using var stopping = new CancellationTokenSource();
        await WriteAsync();
        var following = Task.Run(() => FollowAsync(client, stopping.Token));
        await Task.WhenAny(following, _caughtUp.Task).WithTimeoutAsync(() => "The follower has not caught up.");

        Func<Task>[] faults = [KillOneAsync, CauseGapAsync, ExpireAsync, PauseCallerAsync];
        _random.Shuffle(faults);
        foreach (var fault in faults)
        {
            await WriteAsync();
            await fault();
        }

        var stored = await _cluster.CreatePatientClient()
            .ListRangeAsync<int>(new(Prefix), new() { Consistency = ReadConsistency.Strong })
            .Select(static entry => KeyValuePair.Create(entry.Key, entry.Value.Value)).ToHashSetAsync();
        await Poll.UntilAsync(
            () => following.IsCompleted || (_lists > 1 && stored.SetEquals(_copy)),
            () => $"{_lists} lists. Missing: {string.Join(' ', stored.Except(_copy))}. Extra: {string.Join(' ', _copy.Except(stored))}.");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        Assert.NotEmpty(stored);
    }

    private async Task FollowAsync(DaprDynamoClient client, CancellationToken stopping)
    {
        var newest = new Dictionary<string, int>(StringComparer.Ordinal);
        await foreach (var (kind, key, current) in client.FollowAsync<int>(Prefix, stopping))
        {
            await _callerPause;
            if (kind == FollowItemKind.CaughtUp)
            {
                _caughtUp.SetResult();
            }
            else if (kind == FollowItemKind.Removed)
            {
                Assert.True(_copy.TryRemove(key, out _), $"{key} was removed twice.");
            }
            else
            {
                Assert.True(current.Value > newest.GetValueOrDefault(key), $"{key} has returned to {current.Value}.");
                _copy[key] = newest[key] = current.Value;
            }
        }
    }

    private Task<HttpResponseMessage> InterceptAsync(HttpRequestMessage request, Func<Task<HttpResponseMessage>> send)
    {
        if (_isCutOff)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError);
        }

        Interlocked.Add(ref _lists, request.RequestUri!.Query.Contains("values=true", StringComparison.Ordinal) ? 1 : 0);
        return send();
    }

    private async Task WriteAsync()
    {
        var writer = _cluster.CreatePatientClient();
        for (var i = 0; i < 25; i++)
        {
            var key = $"{Prefix}{_random.Next(30)}";
            await (_random.Next(4) switch
            {
                0 => (Task)writer.DeleteAsync(key),
                1 => writer.OverwriteAsync(key, ++_lastValue, TimeSpan.FromHours(1)),
                _ => writer.OverwriteAsync(key, ++_lastValue),
            });
        }
    }

    private async Task KillOneAsync()
    {
        var node = _cluster.Nodes[_random.Next(_cluster.Nodes.Count)];
        await node.StopAsync();
        await LoseChangeLogAsync(node);
        await WriteAsync();
        await node.StartAsync();
    }

    private async Task CauseGapAsync()
    {
        _isCutOff = true;
        await WriteAsync();
        await _cluster.StopAllAsync();
        await Task.WhenAll(_cluster.Nodes.Select(LoseChangeLogAsync));
        await _cluster.StartAllAsync();
        _isCutOff = false;
    }

    private Task ExpireAsync() => _cluster.AdvanceTimeAsync(TimeSpan.FromHours(2));

    private async Task PauseCallerAsync()
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _callerPause = pause.Task;
        await WriteAsync();
        await WriteAsync();
        pause.SetResult();
    }

    /// <summary>Turns a stop into a kill, after which the node has no saved change log.</summary>
    private async Task LoseChangeLogAsync(DaprDynamoTestNode node)
    {
        var store = await _stores[node.Id].OpenAsync(CancellationToken.None);
        await store.WriteMetadataAsync("change-log", ReadOnlyMemory<byte>.Empty, CancellationToken.None);
    }

    private sealed class NoFilter : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => next;
    }
}
