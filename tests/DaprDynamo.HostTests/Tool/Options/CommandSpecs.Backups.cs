namespace DaprDynamo.HostTests.Tool.Options;

// The commands that read and write backups.
internal static partial class CommandSpecs
{
    private static OptionSpec UnusedOption(string value) => new(_ => value, _ => false);

    private static OptionSpec UnusedMoment => UnusedOption("2030-01-31T09:14:00Z");

    private static CommandSpec Backup() => new(
        ForKeys(new()
        {
            ["--prefix"] = new(t => t.Prefix, t => t.SentQuery($"prefix={t.Prefix}")),
            ["--allow-degraded"] = FaultFlag,
            ["--allow-inconsistent"] = FaultFlag,
            ["--rate"] = new(_ => "500", t => t.SentQuery("limit=50")),
            ["--timeout"] = FaultFlag with { Value = _ => "5m" },
            ["--keep"] = FaultFlag with { Value = _ => "1" },
            ["--follow"] = Flag(_ => false),
            ["--forget-follower"] = Flag(_ => false),
            ["--interval"] = UnusedOption("10s"),
            ["--full-every"] = UnusedOption("1h"),
            ["--s3-endpoint"] = UnusedOption("http://127.0.0.1:1"),
            ["--s3-addressing"] = UnusedOption("path"),
            ["--s3-encryption"] = UnusedOption("aws:kms"),
            ["--s3-kms-key"] = UnusedOption("key"),
        }),
        new CommandForm(t => [t.BackupFile], t => File.Exists(t.BackupFile) && t.SentQuery("allReplicas=true"))
        {
            Always = ["--prefix"],
            Rejects = ["--keep"],
        },
        new CommandForm(t => [t.Tool.Folder], t => Directory.GetFiles(t.Tool.Folder, "*.backup").Length == 1)
        {
            Always = ["--prefix"],
            Omits = ["--follow"],
        })
    {
        NeedServer =
        [
            "--s3-endpoint", "--s3-addressing", "--s3-encryption", "--s3-kms-key",
            "--follow", "--interval", "--full-every", "--forget-follower",
        ],
    };

    private static CommandSpec Verify() => new(
        ForOutput(new()
        {
            ["--allow-degraded"] = FaultFlag,
            ["--allow-inconsistent"] = FaultFlag,
            ["--until"] = UnusedMoment,
            ["--s3-endpoint"] = UnusedOption("http://127.0.0.1:1"),
            ["--s3-addressing"] = UnusedOption("path"),
        }),
        new CommandForm(t => [t.WriteBackup()], t => t.Prints("complete") && t.Requests.Count == 0))
    {
        NeedServer = ["--s3-endpoint", "--s3-addressing", "--until"],
    };

    private static CommandSpec Restore() => new(
        ForKeys(new()
        {
            ["--prefix"] = new(t => $"{t.Prefix}z", t => !t.Keys.Contains($"{t.Prefix}y")),
            ["--exclude"] = new(t => $"{t.Prefix}y", t => !t.Keys.Contains($"{t.Prefix}y")),
            ["--keep-existing"] = Flag(t => t.After.ETag == t.Before.ETag),
            ["--overwrite"] = Flag(t => t.Has("--prefix")
                || (t.Has("--dry-run") ? t.Prints("replacing") || t.Prints("\"replaced\":1") : IsWritten(t))),
            ["--delete-extra"] = Flag(t => t.Has("--prefix") || t.Keys.Contains($"{t.Prefix}b") == t.Has("--dry-run")),
            ["--yes"] = Yes,
            ["--dry-run"] = Flag(t => t.Keys.Count == 3 && t.After.ETag == t.Before.ETag),
            ["--salvage"] = FaultFlag,
            ["--until"] = UnusedMoment,
            ["--since"] = UnusedMoment,

            // Bodies are not recorded. The three creates exceed this size only if they have conditions.
            ["--fast"] = Flag(t => t.KeyRequests.All(request => request.BodySize is null or < 200)),
            ["--rate"] = new(_ => "19", t => t.Has("--prefix") || t.KeyRequests.Count(request => request.Method == "POST") >= 2),
            ["--s3-endpoint"] = UnusedOption("http://127.0.0.1:1"),
            ["--s3-addressing"] = UnusedOption("path"),
            ["--timeout"] = FaultFlag with { Value = _ => "5m" },
        }),
        new CommandForm(t => [t.WriteBackup()], IsRestored)
        {
            Always = ["--keep-existing"],
            Rejects = ["--yes", "--overwrite", "--delete-extra"],
        },
        new CommandForm(t => [t.WriteBackup()], IsRestored)
        {
            Always = ["--overwrite"],
            Rejects = ["--yes", "--fast", "--keep-existing"],
            Omits = ["--delete-extra"],
        },
        new CommandForm(t => [t.WriteBackup()], IsRestored)
        {
            Always = ["--delete-extra", "--yes"],
            Rejects = ["--salvage", "--fast", "--keep-existing"],
        })
    {
        // This exclusion lies outside this prefix. UndoTests combines the two options.
        Exclusive = [["--prefix", "--exclude"]],
        NeedServer = ["--s3-endpoint", "--s3-addressing", "--until", "--since"],
    };

    private static bool IsRestored(Trial trial) => trial.Keys.Contains($"{trial.Prefix}z") != trial.Has("--dry-run");
}
