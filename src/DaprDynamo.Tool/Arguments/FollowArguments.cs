using System.CommandLine;
using DaprDynamo.Backup.Files;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Arguments;

/// <summary>The options that make <c>backup</c> continuous.</summary>
internal sealed class FollowArguments
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    internal Option<bool> Follow { get; } = new("--follow")
    {
        Description = "After a consistent backup to a folder or S3, keep saving the changes until stopped. "
            + "Ctrl-C saves the last ones. --keep then counts full backups.",
    };

    internal Option<TimeSpan?> Interval { get; } =
        KeyArguments.CreateDurationOption("--interval", "With --follow, the time between two saved moments, 10s or more. Default: 1m.");

    internal Option<TimeSpan?> FullEvery { get; } =
        KeyArguments.CreateDurationOption("--full-every", "With --follow, the time between two full backups. Default: 24h.");

    /// <param name="hasStore">Whether the destination is a folder or S3.</param>
    /// <returns>The intervals; null without <c>--follow</c>.</returns>
    /// <exception cref="ToolException">An option is out of range, or would have no effect.</exception>
    internal (TimeSpan Interval, TimeSpan FullEvery)? Read(Invocation run, bool hasStore)
    {
        var interval = run.ValueOf(Interval) ?? BackupOrigin.DefaultInterval;
        var fullEvery = run.ValueOf(FullEvery) ?? TimeSpan.FromHours(24);
        var error = run.ValueOf(Follow) switch
        {
            false when run.ValueOf(Interval) is not null => "--interval applies only to --follow.",
            false when run.ValueOf(FullEvery) is not null => "--full-every applies only to --follow.",
            true when !hasStore => "--follow needs an existing folder, or s3://BUCKET/PREFIX.",
            true when interval < MinInterval => "--interval must be 10 seconds or more.",
            true when fullEvery < interval => "--full-every must not be shorter than --interval.",
            _ => null,
        };
        if (error is not null)
        {
            throw new ToolException(error, ExitCodes.BadArguments);
        }

        return run.ValueOf(Follow) ? (interval, fullEvery) : null;
    }
}
