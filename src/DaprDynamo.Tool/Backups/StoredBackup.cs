namespace DaprDynamo.Tool.Backups;

/// <summary>A backup, as the listing of its store describes it.</summary>
/// <param name="Summary">Null if release 0.4.0 wrote the backup, it was copied without its summary, or its size has changed.</param>
internal sealed record StoredBackup(BackupName Name, long SizeBytes, BackupSummary? Summary)
{
    /// <summary>Returns the backups among a store's files, newest first.</summary>
    internal static List<StoredBackup> FindAll(IReadOnlyList<StoredFile> files)
    {
        var summaries = files.Select(static file => BackupSummary.Parse(file.Name)).OfType<BackupSummary>()
            .ToLookup(static summary => (summary.Name, summary.SizeBytes));
        return
        [
            .. from file in files
               let name = BackupName.Parse(file.Name)
               where name is not null
               orderby name.StartedAt descending
               select new StoredBackup(name, file.SizeBytes, summaries[(name, file.SizeBytes)].FirstOrDefault()),
        ];
    }
}
