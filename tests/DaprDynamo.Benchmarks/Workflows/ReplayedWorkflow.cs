using DaprDynamo.StateStore.Protocol;
using Google.Protobuf;

namespace DaprDynamo.Benchmarks.Workflows;

/// <summary>Sends the state calls of Dapr 1.18.3's engine for one instance, and throws if a read differs from what was saved.</summary>
internal sealed class ReplayedWorkflow(ReplayVariant variant, string id)
{
    // The sizes of events, as the .NET SDK writes them.
    private const int TurnStartBytes = 27;
    private const int ResultBytes = 43;
    private const int ActivityBytes = 83;

    private const string Metadata = "metadata";
    private const string CustomStatus = "customStatus";

    private readonly string _prefix = $"shop||dapr.internal.default.shop.workflow||{id}||";
    private readonly Dictionary<string, ByteString> _saved = new(StringComparer.Ordinal);
    private readonly List<ByteString> _inbox = [];
    private int _historyLength;
    private ETag? _etag;

    private IEnumerable<string> InboxNames => Enumerable.Range(0, _inbox.Count).Select(InboxName);

    private IEnumerable<string> HistoryNames => Enumerable.Range(0, _historyLength).Select(HistoryName);

    /// <summary>Runs sequential activities. Each takes two transactions, of two and six operations, and two reads.</summary>
    public async Task RunStepsAsync(int steps, int resultBytes = ResultBytes)
    {
        for (var step = 0; step < steps; step++)
        {
            await ReceiveResultAsync(resultBytes);
            await RunTurnAsync(activities: 1);
        }
    }

    /// <summary>Writes the history of many steps in fewer saves. Each fills a head, so there are about as many segments as usual.</summary>
    public async Task SkipStepsAsync(int steps)
    {
        const int StepsPerHead = 14;
        foreach (var some in Enumerable.Repeat<int[]>([TurnStartBytes, ResultBytes, ActivityBytes], steps).Chunk(StepsPerHead))
        {
            await AppendHistoryAsync([.. some.SelectMany(static sizes => sizes).Select(CreateEvent)]);
        }
    }

    public Task ReceiveResultAsync(int sizeBytes = ResultBytes)
    {
        _inbox.Add(CreateEvent(sizeBytes));
        return SaveAsync([Set(InboxName(_inbox.Count - 1), _inbox[^1])]);
    }

    /// <summary>Moves the inbox into the history, and schedules activities.</summary>
    public Task RunTurnAsync(int activities) =>
        AppendHistoryAsync([CreateEvent(TurnStartBytes), .. _inbox, .. Enumerable.Repeat(ActivityBytes, activities).Select(CreateEvent)]);

    /// <summary>Reads all entries, as a status query does. After a purge, it checks that they are absent.</summary>
    public async Task LoadAsync()
    {
        await ReadMetadataAsync();
        string[] names = [.. InboxNames, CustomStatus, "propagated-history", .. HistoryNames];
        var read = await variant.State.BulkGetAsync(new() { Items = { names.Select(name => new GetRequest { Key = _prefix + name }) } });
        var items = read.Items.ToDictionary(item => item.Key[_prefix.Length..], StringComparer.Ordinal);
        Array.ForEach(names, name => Verify(name, items[name].Value, items[name].Etag));
    }

    public async Task PurgeAsync()
    {
        await LoadAsync();
        string[] names = [.. InboxNames, .. HistoryNames, CustomStatus, Metadata];
        await variant.Transactions.TransactAsync(new() { Operations = { names.Select(Delete) } });
    }

    private static string InboxName(int index) => $"inbox-{index:D6}";

    private static string HistoryName(int index) => $"history-{index:D6}";

    private static ByteString CreateEvent(int sizeBytes)
    {
        var bytes = new byte[sizeBytes];
        Random.Shared.NextBytes(bytes);

        // An event starts with the tag of its ID. A random byte could look like JSON, or like a packed record.
        bytes[0] = 0x08;
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    private ByteString CreateMetadata()
    {
        const int Generation = 1;
        var bytes = new byte[18];
        using var output = new CodedOutputStream(bytes);
        foreach (var (index, value) in new[] { _inbox.Count, _historyLength, Generation }.Index().Where(static each => each.Item > 0))
        {
            output.WriteTag(index + 1, WireFormat.WireType.Varint);
            output.WriteInt32(value);
        }

        return ByteString.CopyFrom(bytes, 0, (int)output.Position);
    }

    private Task AppendHistoryAsync(ByteString[] events)
    {
        TransactOperation[] operations = [.. InboxNames.Select(Delete), .. events.Select(each => Set(HistoryName(_historyLength++), each))];
        _inbox.Clear();
        return SaveAsync([.. operations, Set(CustomStatus, ByteString.Empty)]);
    }

    private async Task SaveAsync(TransactOperation[] operations)
    {
        // Dapr looks for an instance before it creates one.
        if (_etag is null)
        {
            await ReadMetadataAsync();
        }

        await variant.Transactions.TransactAsync(new() { Operations = { operations, Set(Metadata, CreateMetadata(), _etag) } });
        await ReadMetadataAsync();
    }

    private async Task ReadMetadataAsync()
    {
        var read = await variant.State.GetAsync(new() { Key = _prefix + Metadata });
        Verify(Metadata, read.Value, read.Etag);
        _etag = read.Etag;
    }

    private TransactOperation Set(string name, ByteString value, ETag? etag = null)
    {
        _saved[name] = value;
        return new() { Set = new() { Key = _prefix + name, Value = value, Etag = etag } };
    }

    private TransactOperation Delete(string name)
    {
        _saved.Remove(name);
        return new() { Delete = new() { Key = _prefix + name } };
    }

    private void Verify(string name, ByteString value, ETag? etag)
    {
        var isCorrect = _saved.TryGetValue(name, out var saved) ? etag is not null && value == saved : etag is null && value.IsEmpty;
        if (!isCorrect)
        {
            throw new InvalidOperationException($"The variant '{variant.Name}' returned a wrong value or ETag for '{_prefix}{name}'.");
        }
    }
}
