using System.Net;
using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Tests watches and long polls against a real node, including how they resume after a disconnect.</summary>
public sealed class WatchTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task Watch_resumes_after_every_disconnect_and_misses_nothing()
    {
        var cutting = new DisconnectingHandler(new HttpClientHandler(), afterBytes: 1000);
        var (client, watcher) = (store.Client(), store.Client(cutting));
        var position = await client.GetWatchPositionAsync();
        await client.CreateAsync("cut/0", 1);

        var received = 0;
        await foreach (var change in watcher.WatchAsync("cut/", position))
        {
            if (change.Key != $"cut/{received}")
            {
                // Skip duplicates, because a watch may repeat an event after a disconnect.
                continue;
            }

            Assert.Equal(KeyChangeKind.Created, change.Kind);
            if (++received == 30)
            {
                break;
            }

            await client.CreateAsync($"cut/{received}", 1);
        }

        Assert.True(cutting.Disconnects > 0);
    }

    [Fact]
    public async Task Watch_from_an_invalid_position_fails()
    {
        var watch = store.Client().WatchAsync("", "none").GetAsyncEnumerator();

        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await Assert.ThrowsAsync<DaprDynamoRequestException>(async () => await watch.MoveNextAsync())).Status);
    }

    [Fact]
    public async Task Long_poll_returns_after_a_create_an_update_and_a_delete()
    {
        var client = store.Client();
        var first = client.WaitForChangeAsync<int>("waited", etag: null);
        await client.TryCreateAsync("waited", 1);
        Assert.Equal(1, (await first).Value);

        var next = client.WaitForChangeAsync<int>("waited", (await first).ETag);
        await client.OverwriteAsync("waited", 2);
        Assert.Equal(2, (await next).Value);

        var end = client.WaitForChangeAsync<int>("waited", (await next).ETag);
        await client.DeleteAsync("waited");
        Assert.False((await end).Exists);
    }

    [Fact]
    public async Task Long_poll_backs_off_if_the_node_responds_immediately()
    {
        var time = new CountingTimeProvider();
        var client = new DaprDynamoClient(
            new HttpClient(new NodeWithoutLongPolls()), new DaprDynamoClientOptions { BaseAddress = new Uri("http://old") }, time);

        Assert.Equal(7, (await client.WaitForChangeAsync<int>("waited", "\"1\"")).Value);
        Assert.True(time.Pauses > 0);
    }

    /// <summary>Responds immediately with 304 nine times, and then with a value.</summary>
    private sealed class NodeWithoutLongPolls : HttpMessageHandler
    {
        private int _count;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                ++_count < 10
                    ? new HttpResponseMessage(HttpStatusCode.NotModified)
                    : new HttpResponseMessage { Content = new StringContent("""{"value":[7],"clock":"c"}""") });
    }

    /// <summary>A clock whose timers fire immediately, and which counts them.</summary>
    private sealed class CountingTimeProvider : TimeProvider
    {
        internal int Pauses { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Pauses++;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }

    /// <summary>Disconnects every stream after a fixed number of bytes, even in the middle of an event.</summary>
    private sealed class DisconnectingHandler(HttpMessageHandler inner, int afterBytes) : DelegatingHandler(inner)
    {
        internal int Disconnects { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            if (response.IsSuccessStatusCode)
            {
                response.Content = new StreamContent(
                    new ShortStream(await response.Content.ReadAsStreamAsync(cancellationToken), afterBytes, () => Disconnects++));
            }

            return response;
        }
    }

    private sealed class ShortStream(Stream inner, int left, Action onCut) : Stream
    {
        private int _left = left;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_left == 0)
            {
                onCut();
                throw new IOException("Cut.");
            }

            var count = await inner.ReadAsync(buffer[..Math.Min(buffer.Length, _left)], cancellationToken);
            _left -= count;
            return count;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
