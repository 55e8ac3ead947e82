using DaprDynamo.DaprState.Events;
using Kind = DaprDynamo.DaprState.Events.WorkflowEventKind;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>Pairs the events of one execution into steps, as they are added in order. It accepts any sequence of events.</summary>
public sealed class WorkflowTimeline
{
    private readonly List<WorkflowStep> _steps = [];
    private readonly Dictionary<int, int> _openStepByTaskId = [];

    // Dapr dispatches a turn's work before it saves the turn. If the save fails, the result can precede the record of its task.
    private readonly Dictionary<int, (Kind Kind, int Index)> _earlyResultByTaskId = [];

    // The SDKs match event names in any case, and give an event to the oldest wait.
    private readonly Dictionary<string, Queue<int>> _waitsByEventName = new(StringComparer.OrdinalIgnoreCase);

    // Thousands of steps usually share a few names.
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private int? _openSuspension;

    /// <summary>The steps in the order in which they began.</summary>
    public IReadOnlyList<WorkflowStep> Steps => _steps;

    public int EventCount { get; private set; }

    internal bool IsSuspended => _openSuspension is not null;

    /// <summary>The activities, children and timers that have no result yet, with the numbers that their results will have.</summary>
    internal IEnumerable<(int Id, WorkflowStep Step)> OpenTasks =>
        _openStepByTaskId.Select(task => (task.Key, Step: _steps[task.Value])).Where(static task => task.Step.State == StepState.Open);

    internal void Add(WorkflowEvent next)
    {
        switch (next.Kind)
        {
            case Kind.ActivityScheduled:
                BeginTask(StepKind.Activity, next);
                break;
            case Kind.ChildCreated:
                BeginTask(StepKind.Child, next);
                break;
            case Kind.TimerCreated:
                BeginTask(StepKind.Timer, next);
                break;
            case Kind.RetryScheduled:
                BeginTask(StepKind.Retry, next);
                break;
            case Kind.EventAwaited:
                BeginWait(next);
                break;
            case Kind.TaskCompleted or Kind.TaskFailed:
                EndTask(next);
                break;
            case Kind.EventRaised:
                EndWait(next);
                break;
            case Kind.Suspended:
                _openSuspension ??= Begin(StepKind.Suspension, next);
                break;
            case Kind.Resumed when _openSuspension is { } suspension:
                End(suspension, StepState.Completed, next.At);
                _openSuspension = null;
                break;
            case Kind.Ended:
                AbandonOpenSteps(next.At);
                break;
            default:
                AddIfInstant(next);
                break;
        }

        EventCount++;
    }

    private void AddIfInstant(WorkflowEvent next)
    {
        StepKind? kind = next.Kind switch
        {
            Kind.DetachedChildCreated => StepKind.Child,
            Kind.EventRaised => StepKind.Event,
            Kind.EventSent => StepKind.SentEvent,
            Kind.Stalled => StepKind.Stall,
            Kind.TerminationRequested => StepKind.Termination,
            Kind.Unknown => StepKind.UnknownEvent,
            Kind.Missing or Kind.Corrupt => StepKind.UnreadableEvent,
            _ => null,
        };
        if (kind is { } known)
        {
            _steps.Add(
                CreateStep(known, next) with { State = next.IsUnreadable ? StepState.Failed : StepState.Completed, EndedAt = next.At });
        }
    }

    /// <returns>The step's index.</returns>
    private int Begin(StepKind kind, WorkflowEvent first)
    {
        _steps.Add(CreateStep(kind, first));
        return _steps.Count - 1;
    }

    private WorkflowStep CreateStep(StepKind kind, WorkflowEvent first)
    {
        _names.Add(first.Name);
        _names.TryGetValue(first.Name, out var name);
        return new(kind, name!, EventCount, first.At) { DueAt = first.DueAt, Child = first.Related };
    }

    /// <returns>The step's index.</returns>
    private int BeginTask(StepKind kind, WorkflowEvent first)
    {
        var step = Begin(kind, first);
        if (_earlyResultByTaskId.Remove(first.TaskId, out var result))
        {
            _steps[step] = _steps[step] with { State = GetOutcome(kind, result.Kind), EndedAt = first.At, LastEvent = result.Index };
            return step;
        }

        _openStepByTaskId[first.TaskId] = step;
        return step;
    }

    private void BeginWait(WorkflowEvent first)
    {
        var step = BeginTask(StepKind.Event, first);
        _waitsByEventName.TryAdd(first.Name, []);
        _waitsByEventName[first.Name].Enqueue(step);
    }

    private void EndWait(WorkflowEvent raised)
    {
        var waits = _waitsByEventName.GetValueOrDefault(raised.Name);
        while (waits is { Count: > 0 })
        {
            var step = waits.Dequeue();
            if (_steps[step].State == StepState.Open)
            {
                End(step, StepState.Completed, raised.At);
                return;
            }
        }

        AddIfInstant(raised);
    }

    private void EndTask(WorkflowEvent result)
    {
        if (!_openStepByTaskId.Remove(result.TaskId, out var step))
        {
            _earlyResultByTaskId[result.TaskId] = (result.Kind, EventCount);
            return;
        }

        // The timeout of an event that has arrived changes nothing.
        if (_steps[step].State != StepState.Open)
        {
            return;
        }

        // Dapr stamps the event that fires a timer when it creates the timer.
        End(step, GetOutcome(_steps[step].Kind, result.Kind), result.DueAt ?? result.At);
    }

    private static StepState GetOutcome(StepKind step, Kind result) => (step, result) switch
    {
        (StepKind.Event, _) => StepState.TimedOut,
        (_, Kind.TaskFailed) => StepState.Failed,
        _ => StepState.Completed,
    };

    private void End(int step, StepState state, DateTimeOffset? at) =>
        _steps[step] = _steps[step] with { State = state, EndedAt = at, LastEvent = EventCount };

    private void AbandonOpenSteps(DateTimeOffset? at)
    {
        var open = _openSuspension is { } suspension ? _openStepByTaskId.Values.Append(suspension) : _openStepByTaskId.Values;
        foreach (var step in open.Where(step => _steps[step].State == StepState.Open))
        {
            _steps[step] = _steps[step] with { State = StepState.Abandoned, EndedAt = at };
        }

        _openStepByTaskId.Clear();
        _openSuspension = null;
    }
}
