using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Connections;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Connections;

/// <summary>Races attempts that the test completes. No packet is sent.</summary>
public sealed class HappyEyeballsTests
{
    private static readonly DnsEndPoint Server = new("server", 80);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<Attempt> _attempts = new();

    [Fact]
    public async Task Address_that_connects_in_time_is_the_only_one_tried()
    {
        var race = Resolving("127.0.0.1", "127.0.0.2").ConnectAsync(Server, default);

        _time.Advance(HappyEyeballs.AttemptDelay - TimeSpan.FromMilliseconds(1));
        (await WaitForAttemptAsync(0)).Outcome.SetResult();

        using var socket = await race.WithTimeoutAsync();
        Assert.Same(Assert.Single(_attempts).Socket, socket);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Slow_address_races_the_next_one_and_the_loser_is_closed(int winner)
    {
        var race = Resolving("127.0.0.1", "127.0.0.2").ConnectAsync(Server, default);

        _time.Advance(HappyEyeballs.AttemptDelay);
        Attempt[] both = [await WaitForAttemptAsync(0), await WaitForAttemptAsync(1)];
        both[winner].Outcome.SetResult();

        using var socket = await race.WithTimeoutAsync();
        Assert.Same(both[winner].Socket, socket);
        Assert.Equal((false, true), (both[winner].IsClosed, both[1 - winner].IsClosed));
    }

    [Fact]
    public async Task Failure_starts_the_next_attempt_immediately_in_the_other_address_family()
    {
        string[] expected = Socket.OSSupportsIPv6 ? ["::1", "127.0.0.1", "::2", "127.0.0.2", "::3"] : ["127.0.0.1", "127.0.0.2"];
        var race = Resolving("::1", "::2", "::3", "127.0.0.1", "127.0.0.2").ConnectAsync(Server, default);

        for (var index = 0; index < expected.Length; index++)
        {
            var error = expected[index] == "127.0.0.1" ? SocketError.ConnectionRefused : SocketError.AddressNotAvailable;
            (await WaitForAttemptAsync(index)).Outcome.SetException(new SocketException((int)error));
        }

        var failure = await Assert.ThrowsAsync<SocketException>(() => race.WithTimeoutAsync());
        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
        Assert.Equal(expected, _attempts.Select(attempt => attempt.Address));
        Assert.All(_attempts, attempt => Assert.True(attempt.IsClosed));
    }

    [Fact]
    public async Task Cancellation_closes_all_attempts()
    {
        using var cancellation = new CancellationTokenSource();
        var race = Resolving("127.0.0.1", "127.0.0.2").ConnectAsync(Server, cancellation.Token);
        _time.Advance(HappyEyeballs.AttemptDelay);
        await WaitForAttemptAsync(1);

        await cancellation.CancelAsync();

        // SocketsHttpHandler recognizes its connect timeout by the token.
        var failure = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race.WithTimeoutAsync());
        Assert.Equal(cancellation.Token, failure.CancellationToken);
        Assert.All(_attempts, attempt => Assert.True(attempt.IsClosed));
    }

    [Fact]
    public async Task Name_without_addresses_is_not_found()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => Resolving().ConnectAsync(Server, default));

        Assert.Equal(SocketError.HostNotFound, failure.SocketErrorCode);
    }

    private HappyEyeballs Resolving(params string[] addresses) => new(
        (_, _) => Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse)),
        (socket, endPoint) =>
        {
            var attempt = new Attempt(socket, endPoint.Address.ToString(), new());
            _attempts.Enqueue(attempt);
            return attempt.Outcome.Task;
        },
        _time);

    private async Task<Attempt> WaitForAttemptAsync(int index)
    {
        await Poll.UntilAsync(() => _attempts.Count > index, () => $"Only {_attempts.Count} attempts have started.");
        return _attempts.ElementAt(index);
    }

    private sealed record Attempt(Socket Socket, string Address, TaskCompletionSource Outcome)
    {
        internal bool IsClosed => Socket.SafeHandle.IsClosed;
    }
}
