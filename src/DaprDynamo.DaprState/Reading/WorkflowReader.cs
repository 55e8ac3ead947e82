using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;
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

    /// <summary>Reads summaries together, in a few requests for all of them.</summary>
    /// <param name="maxTextLength">The length at which payloads, error messages and stack traces are truncated.</param>
    /// <returns>The instances that exist, in the given order.</returns>
    public async Task<IReadOnlyList<WorkflowSummary>> ReadSummariesAsync(
        IReadOnlyList<WorkflowId> ids, int maxTextLength, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(ids);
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
        ArgumentNullException.ThrowIfNull(summary);
        ArgumentNullException.ThrowIfNull(step);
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
        var values = await ReadAsync([.. names.Select(name => prefix + name)], maxTextLength, cancellationToken);
        var first = await ReadAsync([prefix + SummaryProbe.ExecutionName], maxTextLength: 0, cancellationToken);
        return first[0].ETag == summary.Execution ? values : null;
    }

    // An instance that began an execution during each attempt is running. Nothing that depends on the history's length is reliable.
    private static WorkflowSummary? ResultOf(SummaryProbe probe) => probe is { WasOvertaken: true, Summary: { } mixed }
        ? new(probe.Id, WorkflowStatus.Running) { Start = mixed.Start, HasContinuedAsNew = mixed.HasContinuedAsNew, Execution = "" }
        : probe.Summary;

    private static WorkflowValue Decode(string key, Versioned<RawJson> read, int maxTextLength)
    {
        if (!read.Exists)
        {
            return WorkflowValue.Absent;
        }

        // The state store gives Dapr the last of several siblings too.
        var bytes = StateValue.Decode(read.Siblings[^1]).Span;
        var value = new WorkflowValue(read.ETag ?? "", bytes.Length);
        return key[(key.LastIndexOf('|') + 1)..] switch
        {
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
            var values = await ReadAsync(wanted.ConvertAll(read => read.Probe.Id.KeyPrefix + read.Name), maxTextLength, cancellationToken);
            foreach (var ((probe, name), value) in wanted.Zip(values))
            {
                probe.Receive(name, value);
            }
        }
    }

    private async Task<IReadOnlyList<WorkflowValue>> ReadAsync(List<string> keys, int maxTextLength, CancellationToken cancellationToken) =>
        keys.Count == 0 ? [] : await source.ReadAsync(keys, (key, read) => Decode(key, read, maxTextLength), cancellationToken);
}
