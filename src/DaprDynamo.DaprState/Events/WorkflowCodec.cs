using Dapr.DurableTask.Protobuf;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Case = Dapr.DurableTask.Protobuf.HistoryEvent.EventTypeOneofCase;
using Kind = DaprDynamo.DaprState.Events.WorkflowEventKind;

namespace DaprDynamo.DaprState.Events;

/// <summary>Decodes the protobuf values of workflows with the Dapr SDK's types. No bytes make it throw.</summary>
internal static class WorkflowCodec
{
    private const int MaxNameLength = 200;
    private const int MaxFailureDepth = 5;

    // No ID can be longer than a key.
    private const int MaxIdLength = 1024;

    // Dapr ends the description of a stall with this advice. It is removed, because following it can make the instance too large to load
    // from this store.
    private const string AdviceToRaiseLimit = "; increase daprd --max-body-size";

    // A wait without a timeout is recorded as a timer that fires in this year.
    private const int YearOfNever = 9999;

    /// <param name="maxTextLength">The length at which payloads, error messages and stack traces are truncated.</param>
    internal static WorkflowEvent ToEvent(ReadOnlySpan<byte> value, int maxTextLength) => ParseEvent(value) is { } stored
        ? Convert(stored, maxTextLength) with { At = TimeOf(stored.Timestamp) }
        : new(Kind.Corrupt);

    /// <returns>Null if the metadata is corrupt.</returns>
    internal static WorkflowLengths? ToLengths(ReadOnlySpan<byte> value) => ParseMetadata(value) is { } stored
        ? new(
            (int)stored.HistoryLength,
            (int)stored.InboxLength,
            (int)stored.SignatureLength,
            (int)stored.SigningCertificateLength,
            (int)stored.ExternalSigningCertificateLength)
        : null;

    /// <returns>Null if the workflow has set no custom status, or the value is corrupt.</returns>
    internal static Payload? ToCustomStatus(ReadOnlySpan<byte> value, int maxTextLength) =>
        Parse(StringValue.Parser, value) is { Value.Length: > 0 } stored ? Payload.Of(stored.Value, maxTextLength) : null;

    /// <summary>Returns the start of a turn. Without events after it, it only sets the workflow's clock until the next turn.</summary>
    internal static byte[] EncodeEmptyTurn(DateTimeOffset at) =>
        new HistoryEvent { EventId = -1, Timestamp = Timestamp.FromDateTimeOffset(at), WorkflowStarted = new() }.ToByteArray();

    /// <summary>Returns a whole value in protobuf's JSON mapping; null if it is corrupt, or of a type that is not decoded.</summary>
    internal static string? ToJson(WorkflowKey key, ReadOnlySpan<byte> value)
    {
        IMessage? message = key switch
        {
            _ when Slot.Parse(key.Name) is { IsEvent: true } =>
                ParseEvent(value) is { EventTypeCase: not Case.None } known ? known : null,
            { Name: WorkflowKey.MetadataName } => ParseMetadata(value),
            { Name: WorkflowKey.CustomStatusName } => Parse(StringValue.Parser, value),
            _ => null,
        };
        try
        {
            return message is null ? null : JsonFormatter.Default.Format(message);
        }
        catch (InvalidOperationException)
        {
            // A timestamp is out of range.
            return null;
        }
    }

    // Protobuf accepts many random bytes as unknown fields. An event of a future kind would still have a timestamp.
    private static HistoryEvent? ParseEvent(ReadOnlySpan<byte> value) =>
        Parse(HistoryEvent.Parser, value) is { } stored and not { EventTypeCase: Case.None, Timestamp: null } ? stored : null;

    // Dapr counts generations from 1.
    private static BackendWorkflowStateMetadata? ParseMetadata(ReadOnlySpan<byte> value) =>
        Parse(BackendWorkflowStateMetadata.Parser, value) is
        {
            Generation: > 0,
            HistoryLength: <= Slot.MaxCount,
            InboxLength: <= Slot.MaxCount,
            SignatureLength: <= Slot.MaxCount,
            SigningCertificateLength: <= Slot.MaxCount,
            ExternalSigningCertificateLength: <= Slot.MaxCount,
        } stored
            ? stored
            : null;

    private static T? Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> value)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(value);
        }
        catch (Exception corrupt) when (corrupt is InvalidProtocolBufferException or InvalidOperationException)
        {
            return null;
        }
    }

    private static WorkflowEvent Convert(HistoryEvent stored, int maxTextLength)
    {
        return stored switch
        {
            // The engine routes only the turn that it creates for ContinueAsNew. The metadata's generation does not count those.
            { WorkflowStarted: not null } => new(Kind.TurnStarted) { FollowsContinueAsNew = stored.Router is not null },
            { WorkflowCompleted: not null } or { ContinueAsNew: not null } => new(Kind.TurnEnded),
            { ExecutionStarted: { } it } => Named(Kind.Started, it.Name, it.Input) with
            {
                DueAt = TimeOf(it.ScheduledStartTimestamp),
                Related = it.ParentInstance is { WorkflowInstance: { } parent } info
                    ? Related(parent.InstanceId, info.AppID, info.AppNamespace)
                    : null,
            },
            { ExecutionCompleted: { } it } => Named(Kind.Ended, "", it.Result) with
            {
                Status = StatusOf(it.WorkflowStatus),
                Failure = FailureOf(it.FailureDetails, depth: 1),
            },
            { ExecutionTerminated: { } it } => Named(Kind.TerminationRequested, "", it.Input),
            { ExecutionSuspended: { } it } => Named(Kind.Suspended, "", it.Input),
            { ExecutionResumed: { } it } => Named(Kind.Resumed, "", it.Input),
            { ExecutionStalled: { } it } => Named(Kind.Stalled, CauseOf(it), text: null) with
            {
                IsStallBySize = it.Reason == StalledReason.PayloadSizeExceeded,
            },
            { TaskScheduled: { } it } => Named(Kind.ActivityScheduled, it.Name, it.Input),
            { TaskCompleted: { } it } => Completed(it.TaskScheduledId, it.Result),
            { TaskFailed: { } it } => Failed(it.TaskScheduledId, it.FailureDetails),
            { ChildWorkflowInstanceCreated: { } it } => Named(Kind.ChildCreated, it.Name, it.Input) with { Related = Child(it.InstanceId) },
            { ChildWorkflowInstanceCompleted: { } it } => Completed(it.TaskScheduledId, it.Result),
            { ChildWorkflowInstanceFailed: { } it } => Failed(it.TaskScheduledId, it.FailureDetails),
            { DetachedWorkflowInstanceCreated: { } it } => new(Kind.DetachedChildCreated) { Related = Child(it.InstanceId) },
            { TimerCreated: { } it } => Timer(it) with { DueAt = TimeOf(it.FireAt) is { Year: < YearOfNever } dueAt ? dueAt : null },
            { TimerFired: { } it } => Completed(it.TimerId, result: null) with { DueAt = TimeOf(it.FireAt) },
            { EventSent: { } it } => Named(Kind.EventSent, it.Name, it.Input),
            { EventRaised: { } it } => Named(Kind.EventRaised, it.Name, it.Input),
            _ => new(Kind.Unknown),
        };

        WorkflowEvent Named(Kind kind, string name, string? text) =>
            new(kind) { TaskId = stored.EventId, Name = Truncate(name, MaxNameLength), Payload = Payload.Of(text, maxTextLength) };

        WorkflowEvent Completed(int taskId, string? result) => Named(Kind.TaskCompleted, "", result) with { TaskId = taskId };

        WorkflowEvent Failed(int taskId, TaskFailureDetails? details) =>
            new(Kind.TaskFailed) { TaskId = taskId, Failure = FailureOf(details, depth: 1) };

        WorkflowEvent Timer(TimerCreatedEvent timer) => timer switch
        {
            { ExternalEvent: { } awaited } => Named(Kind.EventAwaited, awaited.Name, text: null),
            { ActivityRetry: not null } or { ChildWorkflowRetry: not null } => Named(Kind.RetryScheduled, "", text: null),
            _ => Named(Kind.TimerCreated, timer.Name, text: null),
        };

        RelatedWorkflow Child(string id) => Related(id, stored.Router?.TargetAppID, stored.Router?.TargetAppNamespace);

        WorkflowFailure? FailureOf(TaskFailureDetails? details, int depth) => details is null || depth > MaxFailureDepth ? null : new(
            Truncate(details.ErrorType, MaxNameLength),
            Payload.Of(details.ErrorMessage, maxTextLength)!,
            Payload.Of(NullIfEmpty(details.StackTrace), maxTextLength),
            FailureOf(details.InnerFailure, depth + 1));
    }

    private static string CauseOf(ExecutionStalledEvent stall) =>
        stall.HasDescription ? stall.Description.Split(AdviceToRaiseLimit)[0] : $"{stall.Reason}";

    private static RelatedWorkflow Related(string id, string? appId, string? ns) =>
        new(Truncate(id, MaxIdLength), NullIfEmpty(Truncate(appId, MaxIdLength)), NullIfEmpty(Truncate(ns, MaxIdLength)));

    private static string Truncate(string? text, int maxLength) => Payload.Of(text, maxLength)?.ToString() ?? "";

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private static WorkflowStatus StatusOf(OrchestrationStatus status) => status switch
    {
        OrchestrationStatus.Completed => WorkflowStatus.Completed,
        OrchestrationStatus.Failed => WorkflowStatus.Failed,
        OrchestrationStatus.Terminated => WorkflowStatus.Terminated,
        OrchestrationStatus.Canceled => WorkflowStatus.Canceled,
        OrchestrationStatus.ContinuedAsNew => WorkflowStatus.ContinuedAsNew,
        _ => WorkflowStatus.Unreadable,
    };

    // The range ends two days early, so that converting a time to any zone cannot overflow.
    private static DateTimeOffset? TimeOf(Timestamp? time) =>
        time is { Seconds: >= 0 and < 253_402_128_000, Nanos: >= 0 and < 1_000_000_000 } ? time.ToDateTimeOffset() : null;
}
