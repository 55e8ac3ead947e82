using Dapr.DurableTask.Protobuf;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.TestKit.Workflows;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Inspects the keys of workflow instances, because Dapr's API shows neither their layout nor leftover keys.</summary>
internal sealed class StoredWorkflows(DaprDynamoClient client)
{
    internal ClientStateSource Source => new(client);

    /// <summary>Returns an instance's stored values, by the last part of their keys.</summary>
    internal async Task<Dictionary<string, StateEntry>> ReadAsync(string id)
    {
        var prefix = RecordedWorkflows.IdOf(id).KeyPrefix;
        return await client.ListAsync<RawJson>(prefix).ToDictionaryAsync(key => key.Key[prefix.Length..], key => StateEntry.Of(key.Value));
    }

    /// <returns>Null if there is no such instance.</returns>
    internal async Task<WorkflowSummary?> SummarizeAsync(string id) => await new WorkflowScanner(Source)
        .ScanAsync(new() { IdPrefix = id, IsWholeId = true }, after: "", default)
        .SelectMany(static step => step.Matches)
        .SingleOrDefaultAsync();

    /// <summary>Returns a line for each event of the history and the inbox, with all its fields.</summary>
    internal async Task<IReadOnlyList<string>> ListEventsAsync(string id)
    {
        var summary = await SummarizeAsync(id);
        var prefix = RecordedWorkflows.IdOf(id).KeyPrefix;
        var names = Enumerable.Range(0, summary?.HistoryLength ?? 0).Select(WorkflowKey.HistoryName)
            .Concat(Enumerable.Range(0, summary?.InboxLength ?? 0).Select(WorkflowKey.InboxName));
        return await new UnpackingSource(Source).ReadAsync(
            [.. names.Select(name => prefix + name)],
            (key, entry) => $"{key[prefix.Length..]} {HistoryEvent.Parser.ParseFrom(entry.Value.Span)}",
            static _ => false,
            default);
    }

    internal async Task AssertLayoutAsync(bool isPacked, params string[] ids)
    {
        foreach (var id in ids)
        {
            var metadata = await new UnpackingSource(Source).ReadMetadataAsync(RecordedWorkflows.IdOf(id), default);
            Assert.NotNull(metadata.Entry.ETag);
            Assert.Equal((id, isPacked), (id, metadata.Head is not null));
        }
    }

    /// <summary>Asserts that an idle instance has no key of the other layout, and no segment that its head does not list.</summary>
    /// <returns>The head; null if the instance is not packed.</returns>
    internal async Task<PackedRecord?> AssertNoStrayKeysAsync(string id)
    {
        var stored = await ReadAsync(id);
        var head = PackedCodec.Decode(stored[WorkflowKey.MetadataName].Value);
        Assert.All(stored.Values, entry => Assert.Equal(head?.Execution, PackedCodec.Decode(entry.Value)?.Execution));
        if (head is not null)
        {
            Assert.Equivalent(head.Segments.Select(range => $"{range.First}").Append(WorkflowKey.MetadataName), stored.Keys, strict: true);
        }

        return head;
    }
}
