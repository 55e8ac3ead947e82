using Dapr.DurableTask.Protobuf;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace DaprDynamo.TestKit.Workflows;

/// <summary>Builds a history turn by turn, and returns the writes with which Dapr would save it.</summary>
public sealed class TestWorkflow
{
    private static readonly DateTimeOffset Epoch = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly List<HistoryEvent> _history = [];
    private readonly WorkflowPacker _packer = new(headLimitBytes: 60);
    private int _savedLength;
    private int _storedLength;
    private int _clock;

    /// <summary>Creates an instance whose first turn has the start and these events.</summary>
    public TestWorkflow(
        string id, string name = "Order", string appId = "shop", string? input = null, params IEnumerable<HistoryEvent> events)
    {
        Id = new(new(appId, "default"), id);
        Turn([new() { ExecutionStarted = new() { Name = name, Input = input } }, .. events]);
    }

    public WorkflowId Id { get; }

    /// <summary>Whether <see cref="Save"/> returns writes of a head and segments.</summary>
    public bool IsPacked { get; init; }

    public IReadOnlyList<HistoryEvent> History => _history;

    public static HistoryEvent Schedule(int taskId, string name = "Work", string? input = null) =>
        new() { EventId = taskId, TaskScheduled = new() { Name = name, Input = input } };

    public static HistoryEvent Complete(int taskId, string? result = null) =>
        new() { TaskCompleted = new() { TaskScheduledId = taskId, Result = result } };

    public static HistoryEvent Raise(string name) => new() { EventRaised = new() { Name = name } };

    public static HistoryEvent Suspend() => new() { ExecutionSuspended = new() };

    public static HistoryEvent Resume() => new() { ExecutionResumed = new() };

    public static HistoryEvent End(bool hasFailed = false) => new()
    {
        ExecutionCompleted = new() { WorkflowStatus = hasFailed ? OrchestrationStatus.Failed : OrchestrationStatus.Completed },
    };

    public static RawJson ToStored(IMessage message) => StateValue.Encode(message.ToByteArray());

    public TestWorkflow Turn(params IEnumerable<HistoryEvent> events)
    {
        foreach (var next in events.Prepend(new() { WorkflowStarted = new() }))
        {
            _clock++;
            next.Timestamp = Timestamp.FromDateTimeOffset(Epoch.AddSeconds(_clock));
            _history.Add(next);
        }

        return this;
    }

    /// <summary>Replaces the history with that of a new execution.</summary>
    public TestWorkflow ContinueAsNew(string name, params IEnumerable<HistoryEvent> events)
    {
        _history.Clear();
        _savedLength = 0;
        Turn([new() { ExecutionStarted = new() { Name = name } }, .. events]);
        _history[0].Router = new();
        return this;
    }

    /// <summary>Returns the writes of the transaction that saves the turns since the previous call. A null value is a delete.</summary>
    public Dictionary<string, RawJson?> Save()
    {
        var writes = new Dictionary<string, RawJson?>(StringComparer.Ordinal);
        for (var index = _savedLength; index < Math.Max(_history.Count, _storedLength); index++)
        {
            writes[KeyOf(index)] = index < _history.Count ? ToStored(_history[index]) : null;
        }

        writes[Id.KeyPrefix + WorkflowKey.CustomStatusName] = ToStored(new StringValue());
        writes[Id.MetadataKey] = ToStored(new BackendWorkflowStateMetadata { Generation = 1, HistoryLength = (ulong)_history.Count });
        _savedLength = _history.Count;
        _storedLength = _history.Count;
        return IsPacked ? _packer.Pack(writes) : writes;
    }

    public string KeyOf(int eventIndex) => Id.KeyPrefix + WorkflowKey.HistoryName(eventIndex);
}
