namespace DaprDynamo.Backup.Archives;

/// <summary>A backup, as the listing of its store describes it.</summary>
/// <param name="Summary">Null if release 0.4.0 wrote the backup, it was copied without its summary, or its size has changed.</param>
internal sealed record StoredBackup(BackupName Name, long SizeBytes, BackupSummary? Summary)
{
    /// <summary>Whether a follower has taken the backup. Of release 0.7.0's, only increments show that.</summary>
    internal bool StartsChain { get; private init; }

    /// <summary>Returns the backups among a store's files, newest first.</summary>
    internal static List<StoredBackup> FindAll(IReadOnlyList<StoredFile> files)
    {
        var summaries = files.Select(static file => BackupSummary.Parse(file.Name)).OfType<BackupSummary>()
            .ToLookup(static summary => (summary.Name, summary.SizeBytes));
        var followed = IncrementName.FindAll(files).Select(static increment => increment.Full).ToHashSet();
        return
        [
            .. from file in files
               let name = BackupName.Parse(file.Name)
               where name is not null
               orderby name.StartedAt descending
               let summary = summaries[(name, file.SizeBytes)].FirstOrDefault()
               select new StoredBackup(name, file.SizeBytes, summary)
               {
                   StartsChain = summary?.Quality == BackupQuality.Followed || followed.Contains(name),
               },
        ];
    }
}
