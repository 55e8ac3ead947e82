using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Http;
using OptionTable = System.Collections.Generic.Dictionary<string, DaprDynamo.HostTests.Tool.Options.OptionSpec>;

namespace DaprDynamo.HostTests.Tool.Options;

/// <summary>What each option of each command must do. <see cref="EveryOptionTests"/> fails for an option that is missing here.</summary>
internal static partial class CommandSpecs
{
    private const string Member = RecordingNode.MemberId;

    private static readonly int NextYear = DateTimeOffset.UtcNow.Year + 1;

    private static readonly OptionSpec Quorum = new(_ => "1", t => t.KeyRequests.All(request => request.Query.Contains("quorum=1")));

    // The confirmation flag took effect if the command succeeds: standard input is not a terminal, so a command that prompts would fail.
    private static readonly OptionSpec Yes = Flag(t => t.Result.ExitCode == ExitCodes.Success);

    /// <summary>An option that matters only if the cluster or the file is faulty. The command's own tests cover its effect.</summary>
    private static readonly OptionSpec FaultFlag = Flag(t => t.Result.ExitCode == ExitCodes.Success);

    /// <summary>The expected behavior of each command, by its space-separated name. The root command has the empty name.</summary>
    public static Dictionary<string, CommandSpec> All { get; } = new(StringComparer.Ordinal)
    {
        [""] = Start(),
        ["start"] = Start(),
        ["get"] = Get(),
        ["put"] = Put(),
        ["increment"] = Increment(),
        ["patch"] = Patch(),
        ["delete"] = Delete(),
        ["list"] = List(),
        ["du"] = Du(),
        ["watch"] = Watch(),
        ["workflows list"] = ListWorkflows(),
        ["workflows show"] = ShowWorkflow(),
        ["workflows purge"] = PurgeWorkflows(),
        ["workflows reschedule"] = new(
            ForKeys(new() { ["--namespace"] = new(_ => "default", t => t.Prints("early")), ["--yes"] = Yes }),
            new CommandForm(_ => ["one"], t => t.Prints("early")) { Always = ["--yes"] }),
        ["backup"] = Backup(),
        ["restore"] = Restore(),
        ["verify"] = Verify(),
        ["export"] = Export(),
        ["import"] = Import(),
        ["bench"] = Bench(),
        ["status"] = new(ForMembers([]), new CommandForm(_ => [], t => t.RequestsTo("/admin/problems").Any())),
        ["members"] = new(
            ForMembers(new() { ["--all"] = Flag(t => t.Prints(RecordingNode.FormerMemberId)) }),
            new CommandForm(_ => [], t => t.Prints(Member) && t.Prints(RecordingNode.FormerMemberId) == t.Has("--all"))),
        ["ok-to-stop"] = OkToStop(),
        ["lost-records"] = new(
            ForMembers(new() { ["--acknowledge"] = Flag(t => t.SentQuery("total=3")), ["--yes"] = Yes }),
            new CommandForm(_ => [], t => t.Prints("orders/7")) { Always = ["--acknowledge", "--yes"] }),
        ["index add"] = new(ForMembers([]), new CommandForm(_ => ["devices", "@.site"], t => t.SentQuery("prefix=devices"))),
        ["index list"] = new(ForMembers([]), new CommandForm(_ => [], t => t.Prints("@.site"))),
        ["index remove"] = new(ForMembers([]), new CommandForm(_ => ["devices", "@.site"], t => t.SentQuery("prefix=devices"))),
        ["tokens"] = new(ForMembers([]), new CommandForm(_ => [], t => t.Prints("0badc0de"))),
        ["join"] = new(
            ForMembers(new() { ["--zone"] = new(_ => "west", t => t.SentQuery("zone=west")) }),
            new CommandForm(_ => [], t => Posted(t, LocalControl.Path)) { Always = ["--port"] },
            new CommandForm(_ => [Member], t => t.Prints(Member)) { Rejects = ["--port", "--zone"] }),
        ["leave"] = new(
            ForMembers(new()
            {
                ["--force"] = Flag(t => t.SentQuery("force=true")),
                ["--cancel"] = Flag(t => Posted(t, "/admin/leave/cancel")),
            }),
            new CommandForm(_ => [Member], t => Posted(t, "/admin/leave") || t.RequestsTo($"{LocalControl.Path}/{Member}").Any()))
        {
            Exclusive = [["--force", "--cancel"]],
        },
        ["remove"] = new(
            ForMembers(new() { ["--force"] = Flag(t => t.SentQuery("force=true")), ["--yes"] = Yes }),
            new CommandForm(_ => [Member], t => Posted(t, $"/admin/members/{Member}/remove")) { Always = ["--yes"] }),
        ["recover"] = new(ForMembers(new() { ["--yes"] = FaultFlag }), new CommandForm(_ => [], t => t.RequestsTo("/admin/ring").Any())),
        ["rebalance"] = new(
            ForMembers(new() { ["--force"] = Flag(t => t.SentQuery("force=true")) }),
            new CommandForm(_ => [], t => Posted(t, "/admin/rebalance"))),
        ["config"] = new(ForOutput([]), new CommandForm(_ => [], t => t.Prints("address"))),
        ["config set"] = new(ForOutput([]), new CommandForm(_ => ["api-token", "new"], t => t.Settings.ApiToken == "new")),
        ["config unset"] = new(ForOutput([]), new CommandForm(_ => ["api-token"], t => t.Settings.ApiToken is null)),
        ["completion"] = new([], new CommandForm(_ => ["bash"], t => t.Prints("complete"))),
    };

    private static CommandSpec Start() => new(
        new()
        {
            ["--nodes"] = new(_ => "2", t => t.Tool.StartedCluster is { NodeCount: 2, IsNodeCountSpecified: true }),
            ["--port"] = new(_ => "7000", t => t.Tool.StartedCluster is { Port: 7000 }),
            ["--data"] = new(t => t.Tool.Folder, t => t.Tool.StartedCluster?.DataDirectory == t.Tool.Folder),
            ["--ephemeral"] = Flag(t => t.Tool.StartedCluster is { DataDirectory: null }),
            ["--state-store"] = Flag(t => t.Tool.StartedCluster is { RunsStateStore: true }),
        },
        new CommandForm(_ => [], t => t.Tool.StartedCluster is not null))
    {
        Exclusive = [["--data", "--ephemeral"]],
    };

    private static CommandSpec Get() => new(
        ForKeys(new()
        {
            ["--text"] = Flag(t => t.Result.Output.TrimEnd() == "old"),
            ["--decode"] = Flag(t => !t.Prints("base64")),
            ["--strong"] = Flag(t => t.SentQuery("consistency=strong")),
            ["--quorum"] = Quorum,
        }),
        new CommandForm(t => [t.Key], t => t.Prints("old")))
    {
        Exclusive = [["--text", "--json"]],
    };

    private static CommandSpec Put() => new(
        ForKeys(new()
        {
            ["--file"] = new(t => t.File, t => t.After.Value.ToString() == Trial.FileValue),
            ["--text"] = Flag(t => t.After.Value.ValueKind == System.Text.Json.JsonValueKind.String),
            ["--create"] = Flag(t => t.KeyRequests.All(request => request.Header("If-None-Match") == "*")),
            ["--if-match"] = new(_ => "*", t => t.KeyRequests.All(request => request.Header("If-Match") == "*")),
            ["--overwrite"] = Flag(t => t.SentQuery("overwrite=true")),
            ["--clock"] = new(ClockOf, t => t.KeyRequests.All(request => request.Method == "PUT" && request.Header("If-Match") is null)),
            ["--ttl"] = new(_ => "1h", t => t.SentQuery("ttl=3600") && t.After.ExpiresAt is not null),
            ["--expires-at"] = new(
                _ => $"{NextYear}-12-31T13:00+01:00", t => t.After.ExpiresAt == new DateTimeOffset(NextYear, 12, 31, 12, 0, 0, default)),
            ["--no-expiry"] = Flag(t => !t.SentQuery("ttl=keep") && t.After.ExpiresAt is null),
            ["--quorum"] = Quorum,
        }),
        new CommandForm(t => [t.Key, Trial.NewValue], IsWritten) { Rejects = ["--file"] },
        new CommandForm(t => [t.Key, "-"], IsWritten) { Rejects = ["--file"] },
        new CommandForm(t => [t.Key], IsWritten))
    {
        Exclusive = [["--create", "--if-match", "--overwrite", "--clock"], ["--ttl", "--expires-at", "--no-expiry"]],
    };

    private static CommandSpec Delete() => new(
        ForKeys(new()
        {
            ["--if-match"] = new(
                t => t.Before.ETag!,
                t => t.Has("--dry-run")
                    ? t.SentQuery("consistency=strong")
                    : t.KeyRequests.All(request => request.Header("If-Match") == t.Before.ETag)),
            ["--clock"] = new(ClockOf, t => t.SentQuery($"clock={t.Before.Clock}")),
            ["--quorum"] = Quorum,
            ["--prefix"] = new(t => t.Prefix, t => t.SentQuery($"prefix={t.Prefix}")),
            ["--start"] = new(t => t.Key, t => t.SentQuery($"start={t.Key}")),
            ["--end"] = new(t => $"{t.Prefix}d", t => t.SentQuery($"end={t.Prefix}d")),
            ["--dry-run"] = Flag(t => t.Keys.Count == 3 && t.After.ETag == t.Before.ETag && t.Prints(t.Prefix)),
            ["--yes"] = Yes,
        }),
        new CommandForm(t => [t.Key], t => t.Keys.Count == (t.Has("--dry-run") ? 3 : 2)) { Rejects = ["--prefix", "--start", "--end"] },
        new CommandForm(_ => [], t => t.Keys.Count == (t.Has("--dry-run") ? 3 : 0))
        {
            Always = ["--prefix", "--yes"],
            Rejects = ["--if-match", "--clock"],
        })
    {
        Exclusive = [["--if-match", "--clock"], ["--dry-run", "--clock"]],
    };

    private static CommandSpec List() => new(
        ForKeys(new()
        {
            ["--after"] = new(t => $"{t.Prefix}b", t => !t.Prints($"{t.Prefix}b")),
            ["--start"] = new(t => $"{t.Prefix}c", t => !t.Prints(t.Key)),
            ["--end"] = new(t => $"{t.Prefix}d", t => t.SentQuery($"end={t.Prefix}d")),
            ["--reverse"] = Flag(t => t.SentQuery("reverse=true")),
            ["--limit"] = new(_ => "1", t => t.Result.Output.Split(t.Prefix).Length == 2),
            ["--values"] = Flag(t => t.Prints(Trial.OldValue)),
            ["--delimiter"] = new(_ => "b", t => t.SentQuery("delimiter=b")),
            ["--filter"] = new(_ => "@", t => t.SentQuery("filter=@")),
            ["--count"] = Flag(t => t.SentQuery("count=true")),
        }),
        new CommandForm(t => [t.Prefix], t => t.Has("--count") || t.Prints(t.Prefix)))
    {
        Exclusive = [["--delimiter", "--values", "--count"], ["--delimiter", "--reverse"], ["--count", "--limit"]],
    };

    // The keys are those of one workflow. By default, the only reported folder is its application.
    private static CommandSpec Du() => new(
        ForKeys(new()
        {
            ["--depth"] = new(_ => "2", PrintsFolderOfActorType),
            ["--top"] = new(_ => "1", t => t.Result.Output.Split("||early||").Length <= 2),
            ["--delimiter"] = new(_ => "w||", PrintsFolderOfActorType),
            ["--colons"] = new(null, t => t.Has("--top") || t.Prints("one:\"") || t.Prints($"one:{Environment.NewLine}")),
        }),
        new CommandForm(_ => ["one"], t => t.Prints("||early||")))
    {
        Exclusive = [["--delimiter", "--colons"]],
    };

    private static bool PrintsFolderOfActorType(Trial trial) =>
        trial.Prints(".workflow||\"") || trial.Prints($".workflow||{Environment.NewLine}");

    // Each filter excludes the instance that is listed first, and keeps the second.
    private static CommandSpec ListWorkflows() => new(
        ForKeys(new()
        {
            ["--app"] = new(_ => "two", t => !t.Prints("early")),
            ["--id"] = new(_ => "la", t => !t.Prints("early")),
            ["--name"] = new(_ => "sec", t => !t.Prints("early")),
            ["--status"] = new(_ => "failed", t => !t.Prints("early")),
            ["--limit"] = new(_ => "1", t => t.Prints("early") != t.Prints("late")),
        }),
        new CommandForm(_ => [], t => t.Prints("late") || t.Has("--limit")));

    // Each filter excludes the only instance that has ended. Other commands need it, so it is never really removed.
    private static CommandSpec PurgeWorkflows()
    {
        OptionTable filters = new()
        {
            ["--app"] = new(_ => "one", t => !t.Prints("late")),
            ["--namespace"] = new(_ => "other", t => !t.Prints("late")),
            ["--status"] = new(_ => "completed", t => !t.Prints("late")),
            ["--older-than"] = new(_ => "3650d", t => !t.Prints("late")),
        };
        return new(
            ForKeys(new(filters) { ["--too-large"] = FaultFlag, ["--dry-run"] = FaultFlag, ["--yes"] = Yes }),
            new CommandForm(_ => [], t => t.Prints("late") || filters.Keys.Any(t.Has))
            {
                Always = ["--dry-run"],
                Rejects = ["--too-large"],
            },
            new CommandForm(_ => ["late"], t => t.Prints("late")) { Always = ["--dry-run"], Omits = [.. filters.Keys] });
    }

    private static CommandSpec ShowWorkflow() => new(
        ForKeys(new()
        {
            ["--app"] = new(_ => "two", t => !t.Requests.Any(request => request.Query.Any(part => part.Contains("one||")))),
            ["--namespace"] = new(_ => "default", t => t.Prints("default")),
        }),
        new CommandForm(_ => ["late"], t => t.Prints("Second")));

    private static CommandSpec Watch() => new(
        ForKeys(new()
        {
            ["--from"] = new(t => t.Position!, t => t.KeyRequests.First().Header(KeyApi.LastEventIdHeader) == t.Position),
        }),
        new CommandForm(t => [t.Prefix], t => t.Prints(t.Prefix)));

    private static CommandSpec Bench() => new(
        ForKeys(new()
        {
            // The default duration is 10 seconds, so a shorter reported duration shows that the option took effect.
            ["--seconds"] = new(_ => "1", t => t.Result.Json.GetProperty("seconds").GetDouble() < 10),
            ["--connections"] = new(_ => "2", t => t.Result.Json.GetProperty("connections").GetInt32() == 2),
            ["--keys"] = new(_ => "3", t => t.KeyRequests.Count(request => request.Method == "POST") == 3),
            ["--size"] = new(_ => "5000", t => t.KeyRequests.Any(request => request.BodySize is > 5000 and < 5100)),
            ["--reads"] = new(_ => "100", t => t.KeyRequests.All(request => request.Method != "PUT")),
        }),
        new CommandForm(_ => [], t => t.KeyRequests.Any())
        {
            Always = ["--seconds", "--connections", "--keys", "--size", "--reads", "--json"],
        })
    {
        Combinations = [["--address", "--api-token"], ["--port", "--no-color"], ["--address", "--port"]],
    };

    /// <summary>
    /// Specifies the <c>ok-to-stop</c> command. The fake node reports that stopping is unsafe, and that erasing the disk is safe.
    /// </summary>
    private static CommandSpec OkToStop() => new(
        ForMembers(new()
        {
            ["--disk"] = Flag(t => t.Result.ExitCode == ExitCodes.Success),
            ["--wait"] = Flag(t => t.RequestsTo("/admin/ok-to-stop").Skip(1).Any()),
            ["--timeout"] = new(_ => "1", t => t.Result.ExitCode == ExitCodes.Unsafe),
        }),
        new CommandForm(_ => [Member], t => t.Prints(Member)))
    {
        Combinations = [["--wait", "--timeout", "--address", "--json"], ["--disk", "--port", "--cluster-token", "--no-color"]],
    };

    private static OptionTable ForKeys(OptionTable own) => ForCluster(new(own, StringComparer.Ordinal)
    {
        ["--api-token"] = new(_ => "given", t => t.KeyRequests.All(HasGivenToken)),
    });

    /// <summary>
    /// Adds the options that all membership commands share. For <c>--cluster-token</c>, the test expects the token only on admin API
    /// requests, because the local cluster's control API needs none.
    /// </summary>
    private static OptionTable ForMembers(OptionTable own) => ForCluster(new(own, StringComparer.Ordinal)
    {
        ["--cluster-token"] = new(_ => "given", t => t.RequestsTo("/admin").All(HasGivenToken)),
    });

    private static OptionTable ForCluster(OptionTable own) => ForOutput(new(own, StringComparer.Ordinal)
    {
        ["--address"] = new(t => t.Node.Address.ToString(), t => t.Requests.Count > 0 && !t.RequestsTo(LocalControl.Path).Any()),
        ["--port"] = new(t => $"{t.Node.Address.Port}", t => t.RequestsTo(LocalControl.Path).Any()),
    });

    private static OptionTable ForOutput(OptionTable own) => new(own, StringComparer.Ordinal)
    {
        ["--json"] = Flag(t => t.Result.Json.GetRawText() is ['{' or '[', ..]),
        ["--no-color"] = Flag(t => !t.Prints("\u001b[3")),
    };

    private static OptionSpec Flag(Func<Trial, bool> isObeyed) => new(null, isObeyed);

    private static string ClockOf(Trial trial) => trial.Before.Clock ?? "none";

    private static bool HasGivenToken(RecordedRequest request) => request.Header("Authorization") == "Bearer given";

    private static bool IsWritten(Trial trial) => trial.After.Siblings is [var value]
        && value.ToString() == (trial.Has("--file") ? Trial.FileValue : Trial.NewValue);

    private static bool Posted(Trial trial, string path) => trial.RequestsTo(path).Any(request => HttpMethods.IsPost(request.Method));
}
