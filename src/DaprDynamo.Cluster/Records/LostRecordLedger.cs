using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>Persists this node's <see cref="LostRecords"/>. Without them, a lost key would look like a deleted one. Thread-safe.</summary>
internal sealed class LostRecordLedger(IRecordStore store, LostRecords saved)
{
    internal const string AcknowledgeFirstMessage =
        "The disk holds the only list of the node's lost records. Run 'daprdynamo lost-records --acknowledge' first.";

    private const string MetadataName = "lost-records";

    private readonly AsyncSerializer _updates = new();
    private volatile LostRecords _current = saved;

    internal LostRecords Current => _current;

    internal static async Task<LostRecordLedger> OpenAsync(IRecordStore store, CancellationToken cancellationToken)
    {
        var bytes = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        return new(store, bytes is null ? LostRecords.None : LostRecords.Decode(bytes));
    }

    /// <summary>Counts a loss, and completes when the count is durable.</summary>
    internal Task AddAsync(Key key) => UpdateAsync(lost => lost.With(key));

    /// <summary>Acknowledges all losses, provided that their total is still the one that the operator saw.</summary>
    /// <returns>False if the total differs, in which case nothing changes.</returns>
    internal async Task<bool> AcknowledgeAsync(long total)
    {
        var after = await UpdateAsync(lost => lost.Total == total ? LostRecords.None with { Total = total } : lost);
        return after.Total == total;
    }

    private Task<LostRecords> UpdateAsync(Func<LostRecords, LostRecords> change) => _updates.RunAsync(async () =>
    {
        var next = change(_current);
        if (next != _current)
        {
            await store.WriteMetadataAsync(MetadataName, next.Encode(), CancellationToken.None);
            _current = next;
        }

        return next;
    });
}
