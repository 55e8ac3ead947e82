using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Web;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Tests.Components;

namespace DaprDynamo.Portal.Tests.Keys;

/// <summary>Responds to watch requests as a node does, with streams to which the test writes events.</summary>
internal sealed class FakeWatchStreams
{
    private readonly ConcurrentDictionary<EventStream, string> _prefixByOpenStream = [];

    /// <summary>Whether new watches are rejected, as by a node that has reached its limit of watchers.</summary>
    internal bool RejectsWatches { get; set; }

    /// <summary>The prefixes of the streams that the portal has open.</summary>
    internal IEnumerable<string> OpenPrefixes => _prefixByOpenStream.Values.Order(StringComparer.Ordinal);

    internal static bool IsWatch(HttpRequestMessage request) => request.RequestUri!.AbsolutePath == KeyApi.Path;

    internal HttpResponseMessage Respond(HttpRequestMessage request)
    {
        if (RejectsWatches)
        {
            return FakeNodes.Json(new { type = ProblemTypes.Overloaded, detail = "Too many watchers." }, HttpStatusCode.ServiceUnavailable);
        }

        var stream = new EventStream(closed => _prefixByOpenStream.TryRemove(closed, out _));
        _prefixByOpenStream[stream] = HttpUtility.ParseQueryString(request.RequestUri!.Query)["prefix"] ?? "";
        return new(HttpStatusCode.OK) { Content = stream };
    }

    /// <summary>Waits for a stream, and sends it one event for each key.</summary>
    internal async Task SendAsync(string eventName, params IEnumerable<string> keys)
    {
        await Poll.UntilAsync(() => !_prefixByOpenStream.IsEmpty, () => "No watch is open.");
        var events = string.Concat(keys.Select(key => $"event: {eventName}\ndata: {JsonSerializer.Serialize(new { key })}\n\n"));
        foreach (var stream in _prefixByOpenStream.Keys)
        {
            await stream.Pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(events));
        }
    }

    /// <summary>Waits for a stream, and breaks all open streams as a lost connection does.</summary>
    internal async Task BreakAsync()
    {
        await Poll.UntilAsync(() => !_prefixByOpenStream.IsEmpty, () => "No watch is open.");
        foreach (var stream in _prefixByOpenStream.Keys)
        {
            await stream.Pipe.Writer.CompleteAsync(new IOException("The connection was reset."));
        }
    }

    private sealed class EventStream : HttpContent
    {
        private readonly Action<EventStream> _onClosed;

        internal EventStream(Action<EventStream> onClosed)
        {
            _onClosed = onClosed;
            Headers.ContentType = new("text/event-stream");
        }

        internal Pipe Pipe { get; } = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));

        protected override Task<Stream> CreateContentReadStreamAsync() =>
            Task.FromResult<Stream>(new ClosingStream(Pipe.Reader.AsStream(), () => _onClosed(this)));

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => throw new NotSupportedException();

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }

    private sealed class ClosingStream(Stream inner, Action onClosed) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.ReadAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            onClosed();
            base.Dispose(disposing);
        }
    }
}
