using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Transfer;

/// <summary>One page of a scan.</summary>
/// <param name="Next">The last key that the page covers; null for the last page.</param>
/// <param name="IsDegraded">Whether the scan may have missed acknowledged writes so far.</param>
internal sealed record EntryPage(IEnumerable<Entry> Entries, string? Next, bool IsDegraded);
