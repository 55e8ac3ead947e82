using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>A fake node-1 that serves its member list and long polls for the events that the test adds. Thread-safe.</summary>
internal sealed class EventSourceNode : HttpMessageHandler
{
    private const int MaxEventsPerResponse = 500;

    private readonly Lock _lock = new();
    private readonly List<TelemetryEvent> _events = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _processRun;
    private int _openPolls;

    /// <summary>The number of polls that are waiting for an event.</summary>
    internal int OpenPolls => Volatile.Read(ref _openPolls);

    /// <summary>Adds the event of a write that took no time.</summary>
    internal void Add(string key, DateTimeOffset at)
    {
        lock (_lock)
        {
            _events.Add(TestRequests.Put(0) with { Key = key, At = at, Sequence = _events.Count + 1 });
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Discards all events, and numbers new ones from the start.</summary>
    internal void Restart()
    {
        lock (_lock)
        {
            _processRun++;
            _events.Clear();
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        request.RequestUri!.AbsolutePath switch
        {
            "/admin/members" => new(HttpStatusCode.OK) { Content = JsonContent.Create(TestSnapshots.Of(1).Members) },
            "/telemetry/events" => new(HttpStatusCode.OK)
            {
                Content = JsonContent.Create(await PollAsync(request.RequestUri.Query, cancellationToken)),
            },
            _ => new(HttpStatusCode.NotFound),
        };

    private async Task<TelemetryResponse> PollAsync(string query, CancellationToken cancellationToken)
    {
        var parameters = QueryHelpers.ParseQuery(query);
        var after = int.Parse(parameters["after"]!, CultureInfo.InvariantCulture);
        Task changed;
        lock (_lock)
        {
            changed = _events.Count == after && parameters["wait"] != "0" ? _changed.Task : Task.CompletedTask;
        }

        if (!changed.IsCompleted)
        {
            Interlocked.Increment(ref _openPolls);
            await changed.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _openPolls);
            cancellationToken.ThrowIfCancellationRequested();
        }

        lock (_lock)
        {
            var page = _events.Skip(after).Take(MaxEventsPerResponse).ToList();
            var next = after + page.Count;
            return new() { NodeId = "node-1", Session = $"run-{_processRun}", Next = next, Dropped = 0, SampledOut = 0, Events = page };
        }
    }
}
