using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Counts the requests, bytes and rejections of each named client, for <c>/metrics</c>. Thread-safe.</summary>
internal sealed class ClientUsage
{
    /// <summary>The tag of metrics and spans that holds the client's name.</summary>
    internal const string ClientTag = "dynamo.client";

    /// <summary>Further clients share one label, before the exporter's limit of 500 series removes theirs.</summary>
    internal const int MaxLabels = 400;

    // A client's name cannot contain parentheses.
    private const string UnnamedLabel = "(unnamed)";
    private const string OtherLabel = "(other)";

    private readonly ConcurrentDictionary<string, Counts> _countsByLabel = new(StringComparer.Ordinal);

    internal ClientUsage(Meter meter)
    {
        Publish("requests", "{request}", "HTTP requests to the key API. A batch counts once.", static counts => counts.Requests);
        Publish("rejections", "{request}", "HTTP requests that were rejected as overloaded.", static counts => counts.Rejections);
        Publish("received", "By", "Size of the request bodies that were read.", static counts => counts.ReceivedBytes);
        Publish("sent", "By", "Size of the response bodies. A stream counts when it ends.", static counts => counts.SentBytes);

        void Publish(string name, string unit, string description, Func<Counts, long> read) => meter.CreateObservableCounter(
            $"dynamo.client.{name}",
            () => _countsByLabel.Select(pair => new Measurement<long>(read(pair.Value), new TagList { { ClientTag, pair.Key } })),
            unit,
            description);
    }

    /// <summary>Records a part of a response that has no <c>Content-Length</c>.</summary>
    internal static void AddStreamed(HttpContext context, long sizeBytes)
    {
        var streamed = context.Features.Get<StreamedResponse>() ?? new();
        streamed.SizeBytes += sizeBytes;
        context.Features.Set(streamed);
    }

    internal void Add(in CompletedKeyRequest request)
    {
        var context = request.Context;
        var counts = CountsOf(context.Features.Get<NamedClient>()?.Name);
        var sentBytes = context.Response.ContentLength ?? context.Features.Get<StreamedResponse>()?.SizeBytes ?? 0;
        Interlocked.Increment(ref counts.Requests);
        Interlocked.Add(ref counts.SentBytes, sentBytes);
        if (RequestBodyReader.ReceivedSizeBytesOf(context) is > 0 and var receivedBytes)
        {
            Interlocked.Add(ref counts.ReceivedBytes, receivedBytes);
        }

        if (RequestSeries.IsOverloadRejection(request))
        {
            Interlocked.Increment(ref counts.Rejections);
        }
    }

    private Counts CountsOf(string? name)
    {
        var label = name ?? UnnamedLabel;
        return _countsByLabel.TryGetValue(label, out var counts)
            ? counts
            : _countsByLabel.GetOrAdd(name is null || _countsByLabel.Count < MaxLabels ? label : OtherLabel, static _ => new());
    }

    private sealed class Counts
    {
        internal long Requests;
        internal long Rejections;
        internal long ReceivedBytes;
        internal long SentBytes;
    }

    private sealed class StreamedResponse
    {
        internal long SizeBytes { get; set; }
    }
}
