using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Runtime.CompilerServices;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Diagnostics;

/// <summary>
/// Records a span and a duration for each call, by OpenTelemetry's conventions for database clients. A call fails only if it throws, so a
/// miss or an unmet condition is no error. Thread-safe.
/// </summary>
/// <param name="recordsKeys">Whether spans contain keys, and the error messages that can quote them.</param>
internal sealed class ClientTelemetry(bool recordsKeys)
{
    /// <summary>The name of the activity source and of the meter.</summary>
    internal const string Name = "DaprDynamo.Client";

    private const string SystemName = "daprdynamo";

    private static readonly ActivitySource Source = new(Name, ClientVersion.Current);

    // The metric needs the node even if the call has no span.
    private static readonly AsyncLocal<StrongBox<Uri?>?> LastNodeOfCall = new();

    private static readonly Histogram<double> Duration = new Meter(Name, ClientVersion.Current).CreateHistogram(
        "db.client.operation.duration",
        unit: "s",
        "Duration of database client operations.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    /// <summary>Whether a span is that of a call of the client.</summary>
    internal static bool IsCall(Activity? span) => span?.Source == Source;

    /// <summary>Names the node that the current call has tried last, and counts the call's requests.</summary>
    internal static void RecordRequest(NodeAddress node)
    {
        const string RequestsTag = "dynamo.requests";
        if (LastNodeOfCall.Value is { } lastNode)
        {
            lastNode.Value = node.Uri;
        }

        if (Activity.Current is not { IsAllDataRequested: true } span || !IsCall(span))
        {
            return;
        }

        span.SetTag(RequestsTag, (span.GetTagItem(RequestsTag) as int? ?? 0) + 1);
    }

    /// <summary>Starts the span of a request that several calls share. It begins a trace of its own, with links to theirs.</summary>
    internal static Activity? StartSharedRequest(IEnumerable<ActivityContext> calls) => Source.HasListeners()
        ? Source.StartActivity(
            "CombinedRequest",
            ActivityKind.Client,
            parentContext: default,
            [new("db.system.name", SystemName)],
            [.. calls.Where(static call => call != default).Select(static call => new ActivityLink(call))])
        : null;

    /// <summary>Runs one call of the application, with all its requests.</summary>
    /// <param name="operation">The method's name, without "Async".</param>
    /// <param name="key">The key or prefix; null if the call has none, or several.</param>
    /// <param name="call">Executes the call.</param>
    /// <param name="batchSize">The number of operations in a batch or transaction; null for any other call.</param>
    internal Task<T> ObserveAsync<T>(string operation, string? key, Func<Task<T>> call, int? batchSize = null) =>
        Source.HasListeners() || Duration.Enabled ? RecordAsync(operation, key, call, batchSize) : call();

    /// <inheritdoc cref="ObserveAsync{T}"/>
    internal Task ObserveAsync(string operation, string? key, Func<Task> call, int? batchSize = null)
    {
        return ObserveAsync(operation, key, CallAsync, batchSize);

        async Task<bool> CallAsync()
        {
            await call().ConfigureAwait(false);
            return true;
        }
    }

    private static TagList TagsOf(Exception failure)
    {
        // The type of a cancellation depends on where the call was waiting, which would split its series.
        var type = failure is OperationCanceledException ? typeof(OperationCanceledException) : failure.GetType();
        var tags = new TagList { { "error.type", (failure as DaprDynamoException)?.ProblemType ?? type.FullName } };
        if (failure is DaprDynamoException { Status: { } status })
        {
            tags.Add("db.response.status_code", ((int)status).ToString(CultureInfo.InvariantCulture));
        }

        return tags;
    }

    private async Task<T> RecordAsync<T>(string operation, string? key, Func<Task<T>> call, int? batchSize)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var tags = new TagList { { "db.system.name", SystemName }, { "db.operation.name", operation } };
        using var span = Source.StartActivity(operation, ActivityKind.Client, parentContext: default, tags);
        span?.SetTag("db.operation.batch.size", batchSize);
        span?.SetTag("dynamo.key", recordsKeys ? key : null);
        var lastNode = new StrongBox<Uri?>();
        LastNodeOfCall.Value = lastNode;
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            span?.SetStatus(ActivityStatusCode.Error, recordsKeys ? failure.Message : null);
            foreach (var tag in TagsOf(failure))
            {
                AddTag(tag.Key, tag.Value);
            }

            throw;
        }
        finally
        {
            if (lastNode.Value is { } node)
            {
                AddTag("server.address", node.IdnHost);
                AddTag("server.port", node.Port);
            }

            Duration.Record(Stopwatch.GetElapsedTime(startedAt).TotalSeconds, tags);
        }

        void AddTag(string name, object? value)
        {
            tags.Add(name, value);
            span?.SetTag(name, value);
        }
    }
}
