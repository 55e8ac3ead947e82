using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Transfers;

/// <summary>An uploaded data file or backup that has been read to its end, so that the user can see what it would write.</summary>
/// <param name="Action">The description for the audit log.</param>
/// <param name="Check">The file's content and problems.</param>
/// <param name="Backup">The description of a backup; null for a data file.</param>
/// <param name="ReadEntries">Reads the valid entries from the start of the file.</param>
public sealed record ImportPlan(
    string Action, ImportCheck Check, BackupInfo? Backup, Func<CancellationToken, IAsyncEnumerable<Entry>> ReadEntries)
{
    /// <summary>The file's keys that belong to actors, workflows or locks.</summary>
    public OwnedKeys Owned { get; private init; } = new();

    /// <summary>A backup's content and the selected keys; null for a data file.</summary>
    internal (Stream Content, KeyFilter Filter)? Restored { get; private init; }

    /// <summary>Reads and checks a file.</summary>
    /// <exception cref="ImportException">The data file cannot be read with these options.</exception>
    /// <exception cref="BackupFileException">The backup is truncated or corrupt.</exception>
    /// <exception cref="FormatException">An option is invalid.</exception>
    internal static async Task<ImportPlan> CreateAsync(
        UploadedFile file, ImportForm form, string temporaryDirectory, CancellationToken cancellationToken)
    {
        file.Content.Position = 0;
        return await (file.IsBackup
            ? CreateForBackupAsync(file, form.RestoredPrefix, cancellationToken)
            : CreateForDataAsync(file, form, temporaryDirectory, cancellationToken));
    }

    private static async Task<ImportPlan> CreateForDataAsync(
        UploadedFile file, ImportForm form, string temporaryDirectory, CancellationToken cancellationToken)
    {
        // The checked file needs no disposal, because it makes no copy of a stream that can seek.
        var data = await ImportFile.CheckAsync(
            file.Content, form.ToOptions(file.Name, temporaryDirectory), onProgress: null,
            static entry => (byte?)OwnerOf(entry), cancellationToken);
        var plan = new ImportPlan(Describe("import", file, form.Prefix), data.Check, null, data.ReadEntriesAsync);
        foreach (var owner in data.Tags)
        {
            plan.Owned.Add((KeyOwner)owner);
        }

        return plan;
    }

    private static async Task<ImportPlan> CreateForBackupAsync(UploadedFile file, string prefix, CancellationToken cancellationToken)
    {
        var filter = new KeyFilter(prefix);
        var keys = new BackupSelection(file.Content, filter);
        var owned = new OwnedKeys();
        var preview = new List<Entry>();
        await foreach (var entry in keys.ReadAsync(cancellationToken))
        {
            owned.Add(OwnerOf(entry));
            if (preview.Count < ImportCheck.MaxPreviewEntries)
            {
                preview.Add(entry);
            }
        }

        var check = new ImportCheck("Backup", keys.KeyCount, InvalidCount: 0, Problems: [], Notes: [], preview);
        return new ImportPlan(Describe("restore", file, prefix), check, keys.Info, keys.ReadAsync)
        {
            Owned = owned,
            Restored = (file.Content, filter),
        };
    }

    // The file's value may be a lock, or replace one.
    private static KeyOwner? OwnerOf(Entry entry)
    {
        var (key, values) = entry;
        return KeyOwners.Of(key) ?? KeyOwners.Of(key, values[^1].Json.Utf8.Span, expires: values[^1].ExpiresAt is not null);
    }

    private static string Describe(string verb, UploadedFile file, string prefix) =>
        $"{verb} file {AuditLog.TruncateKey(file.Name)}{(prefix.Length > 0 ? $" with prefix {AuditLog.TruncateKey(prefix)}" : "")}";
}
