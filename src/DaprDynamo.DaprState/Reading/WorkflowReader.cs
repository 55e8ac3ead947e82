using DaprDynamo.Client;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Reading;

/// <summary>
/// Reads the summaries and events of known instances. <see cref="WorkflowScanner"/> finds instances, and <see cref="WorkflowFollower"/>
/// reads a whole history. Failed reads throw a <see cref="DaprDynamoException"/>; no stored value does.
/// </summary>
public sealed class WorkflowReader(IStateSource source)
{
    /// <summary>How often a read starts if new executions keep overtaking it.</summary>
    internal const int MaxAttempts = 3;

    private readonly UnpackingSource _source = new(source);

    /// <summary>Reads summaries together, in a few requests for all of them.</summary>
    /// <param name="maxTextLength">The length at which payloads, error messages and stack traces are truncated.</param>
    /// <returns>The instances that exist, in the given order.</returns>
    public async Task<IReadOnlyList<WorkflowSummary>> ReadSummariesAsync(
        IReadOnlyList<WorkflowId> ids, int maxTextLength, CancellationToken cancellationToken)
    {
        var probeById = new Dictionary<WorkflowId, SummaryProbe>();
        var remaining = ids;
        for (var attempt = 0; attempt < MaxAttempts && remaining.Count > 0; attempt++)
        {
            var probes = remaining.Select(id => new SummaryProbe(id)).ToList();
            await RunAsync(probes, maxTextLength, cancellationToken);
            probes.ForEach(probe => probeById[probe.Id] = probe);
            remaining = [.. probes.Where(probe => probe.WasOvertaken).Select(probe => probe.Id)];
        }

        return [.. ids.Select(id => ResultOf(probeById[id])).OfType<WorkflowSummary>()];
    }

    /// <summary>Reads the events of a step, with their payloads.</summary>
    /// <returns>Its first event, and its last if it has one; empty if another execution has replaced them.</returns>
    public async Task<IReadOnlyList<WorkflowEvent>> ReadStepAsync(
        WorkflowSummary summary, WorkflowStep step, int maxTextLength, CancellationToken cancellationToken)
    {
        int[] indexes = step.LastEvent is { } last ? [step.FirstEvent, last] : [step.FirstEvent];
        var values = await ReadInExecutionAsync(summary, indexes.Select(WorkflowKey.HistoryName), maxTextLength, cancellationToken);
        return [.. values?.Select(value => value.Event) ?? []];
    }

    /// <summary>Reads keys of the execution that a summary describes; see <see cref="SummaryProbe"/>.</summary>
    /// <returns>Null if that execution has been replaced or purged.</returns>
    internal async Task<IReadOnlyList<WorkflowValue>?> ReadInExecutionAsync(
        WorkflowSummary summary, IEnumerable<string> names, int maxTextLength, CancellationToken cancellationToken)
    {
        var prefix = summary.Id.KeyPrefix;
        var values = await _source.ReadAsync(
            [.. names.Select(name => prefix + name)], (key, entry) => Decode(key, entry, maxTextLength), IsUnpacked, cancellationToken);
        var executionKey = prefix + SummaryProbe.NameThatIdentifies(summary.Execution);
        var current = await _source.ReadAsync([executionKey], static (_, entry) => ExecutionOf(entry), IsUnpacked, cancellationToken);
        return current[0] == summary.Execution ? values : null;

        bool IsUnpacked(WorkflowId _) => summary.Execution is { IsPacked: false };
    }

    // An instance that began an execution during each attempt is running. Nothing that depends on the history's length is reliable.
    private static WorkflowSummary? ResultOf(SummaryProbe probe) => probe is { WasOvertaken: true, Summary: { } mixed }
        ? new(probe.Id, WorkflowStatus.Running)
        {
            Start = mixed.Start,
            HasContinuedAsNew = mixed.HasContinuedAsNew,
            Execution = new(Text: "", IsPacked: true),
        }
        : probe.Summary;

    private static ExecutionId? ExecutionOf(StateEntry entry) => entry switch
    {
        { Execution: { } number } => new($"{number}", IsPacked: true),
        { ETag: { } etag } => new(etag, IsPacked: entry.Problem is not null),
        _ => null,
    };

    private static WorkflowValue Decode(string key, StateEntry entry, int maxTextLength)
    {
        var bytes = entry.Value.Span;
        var value = new WorkflowValue(entry.ETag, bytes.Length)
        {
            Execution = ExecutionOf(entry),
            IsPackedRecord = PackedCodec.IsPacked(bytes),
            LoadedSizeBytes = LoadLimit.SizeOf(key, bytes.Length, entry.ETag),
            Problem = entry.Problem,
        };
        return key[(key.LastIndexOf('|') + 1)..] switch
        {
            _ when entry is { ETag: null } or { Problem: not null } => value,

            // The state store leaves the metadata empty while it purges a long history, and Dapr takes that for absent.
            WorkflowKey.MetadataName when bytes.IsEmpty => WorkflowValue.Absent,
            WorkflowKey.MetadataName => value with { Lengths = WorkflowCodec.ToLengths(bytes) },
            WorkflowKey.CustomStatusName => value with { CustomStatus = WorkflowCodec.ToCustomStatus(bytes, maxTextLength) },
            _ => value with { Event = WorkflowCodec.ToEvent(bytes, maxTextLength) },
        };
    }

    private async Task RunAsync(List<SummaryProbe> probes, int maxTextLength, CancellationToken cancellationToken)
    {
        var runs = probes.ConvertAll(probe => (Probe: probe, Rounds: probe.Run().GetEnumerator()));
        while (runs.Count > 0)
        {
            runs.RemoveAll(run => !run.Rounds.MoveNext());
            var wanted = runs.SelectMany(run => run.Rounds.Current.Select(name => (run.Probe, Name: name))).ToList();
            var unpacked = probes.Where(probe => !probe.NeedsUnpacking).Select(probe => probe.Id).ToHashSet();
            var values = await _source.ReadAsync(
                wanted.ConvertAll(read => read.Probe.Id.KeyPrefix + read.Name),
                (key, entry) => Decode(key, entry, maxTextLength),
                unpacked.Contains,
                cancellationToken);
            foreach (var ((probe, name), value) in wanted.Zip(values))
            {
                probe.Receive(name, value);
            }
        }
    }
}
