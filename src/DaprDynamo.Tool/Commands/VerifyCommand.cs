using System.CommandLine;
using System.Globalization;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>verify</c> command: checks and describes a backup without a cluster.</summary>
internal static class VerifyCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = TransferArguments.CreateBackupArgument();
        var allowDegraded = new Option<bool>("--allow-degraded") { Description = "Exit with 0 for an intact backup that is degraded." };
        var allowInconsistent = new Option<bool>("--allow-inconsistent")
        {
            Description = "Exit with 0 for an intact backup that may hold part of a transaction.",
        };
        var until = TransferArguments.CreateUntilOption();
        var s3 = new S3Arguments();
        var command = new Command(
            "verify",
            "Checks a backup without a cluster, and lists its moments. Exits with 1 if it is damaged, or marked as incomplete or "
            + "inconsistent.")
        {
            file, until, allowDegraded, allowInconsistent, s3.Endpoint, s3.Addressing,
        };
        return set.ConfigureCommandWithoutCluster(command, async run =>
        {
            await using var source =
                await s3.OpenBackupAsync(run, run.ValueOf(file), new() { Until = run.ValueOf(until), Salvages = true });
            var reader = new BackupFileReader(source.Content);
            var damage = await KeyProgress.ShowAsync(
                run.Terminal, "Verifying", progress => FindDamageAsync(reader, progress, run.Stopping), run.Stopping);
            if (MomentGap.Of(reader.Origin!, run.ValueOf(until)) is { } gap)
            {
                await run.Terminal.WriteMessageAsync(gap.ToString());
            }

            await PrintAsync(run, source, reader, damage ?? source.Damage);
            var isAccepted = source.Damage is null && reader.Info switch
            {
                null => false,
                { IsDegraded: true } => run.ValueOf(allowDegraded),
                { NotConsistentReason: not null } => run.ValueOf(allowInconsistent),
                _ => true,
            };
            return isAccepted ? ExitCodes.Success : ExitCodes.Failed;
        });
    }

    /// <returns>What is wrong with the file; null if it is intact.</returns>
    private static async Task<string?> FindDamageAsync(BackupFileReader reader, KeyProgress progress, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var _ in reader.ReadAsync(cancellationToken))
            {
                progress.Report(reader.KeyCount);
            }

            return null;
        }
        catch (BackupFileException invalid)
        {
            return reader.Origin is null ? throw new ToolException(invalid.Message) : invalid.Message;
        }
    }

    private static async Task PrintAsync(Invocation run, BackupSource source, BackupFileReader reader, string? damage)
    {
        var (startedAt, prefix, clusterId) = reader.Origin!;
        var warnings = reader.Info?.Warnings ?? [];
        var (state, explanation) = (damage, warnings) switch
        {
            ({ } cause, _) => ("damaged", $". {cause}"),
            (_, []) => ("complete", ""),
            _ => ("degraded", $", so it may lack acknowledged writes. {string.Join(' ', warnings)}"),
        };
        var (consistentAt, notConsistentReason) = (reader.Info?.ConsistentAt, reader.Info?.NotConsistentReason);
        var consistency = consistentAt is { } moment
            ? $"consistent as of {moment.ToString("u", CultureInfo.InvariantCulture)}"
            : $"not consistent. {notConsistentReason ?? (damage is null ? "An earlier release made it." : "It is damaged.")}";
        var keys = reader.KeyCount;
        IReadOnlyList<DateTimeOffset> moments = source.Moments is [] && consistentAt is { } only ? [only] : source.Moments;
        var json = new
        {
            file = source.Location,
            state,
            startedAt,
            clusterId,
            prefix,
            keys,
            warnings,
            damage,
            consistentAt,
            notConsistentReason,
            moments,
        };

        // The summary comes last, so that a day's moments do not push it off the screen.
        string[] lines =
        [
            .. reader.Origin.Position is null ? [] : moments.Select(static moment => $"Saved:   {MomentText.Of(moment)}"),
            $"Started: {startedAt.ToString("u", CultureInfo.InvariantCulture)}",
            $"Cluster: {clusterId ?? "not recorded"}",
            $"Keys:    {reader.KeyCount:N0}{KeyText.DescribePrefix(prefix)}",
            $"State:   {state}{explanation}",
            $"Moment:  {consistency}",
        ];
        await run.PrintAsync(json, lines);
    }
}
