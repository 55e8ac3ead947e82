using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Benchmarks;

/// <summary>Runs each <c>benchmark</c> command of the manual briefly. It checks that they work, and not what they measure.</summary>
[Trait("Tier", "Release")]
public sealed partial class DocumentedBenchmarkTests
{
    private const string Project = "tests/DaprDynamo.Benchmarks";

    private static readonly Dictionary<string, string> SmallValues = new(StringComparer.Ordinal)
    {
        ["--keys"] = "640",
        ["--seconds"] = "1",
        ["--rounds"] = "1",
        ["--minutes"] = "1",
        ["--grace"] = "4",
        ["--turns"] = "2",
    };

    private static readonly Lazy<Task<(int ExitCode, string Output)>> Build = new(() => DotnetAsync(["build", "-c", "Release", Project]));

    public static TheoryData<string> Commands => new(
        Command().Matches(File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "src", "docs", "performance.md")))
            .Select(match => match.Groups["arguments"].Value.Trim())
            .Distinct());

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Command_runs_to_its_end(string command)
    {
        var arguments = command.Split(' ').Select(ReplacePlaceholder).ToList();
        if (arguments[0] is "state-store" or "actors")
        {
            Needs.DaprService("placement");
        }

        var build = await Build.Value;
        Assert.True(build.ExitCode == 0, build.Output);
        var help = await BenchmarkAsync([arguments[0], "--help"]);
        Assert.True(help.ExitCode == 0, help.Output);
        foreach (var (option, value) in SmallValues.Where(small => help.Output.Contains($" {small.Key} ", StringComparison.Ordinal)))
        {
            var index = arguments.IndexOf(option);
            arguments.RemoveRange(Math.Max(index, 0), index < 0 ? 0 : 2);
            arguments.AddRange([option, value]);
        }

        if (help.Output.Contains(" --cold ", StringComparison.Ordinal))
        {
            arguments.Add("--cold");
        }

        var (exitCode, output) = await BenchmarkAsync(arguments);

        // Exit code 1 also reports a missed target, which means nothing after a second. A rejected argument prints the usage.
        var hasFailed = output.Contains("Exception", StringComparison.Ordinal) || output.Contains("Usage:", StringComparison.Ordinal);
        Assert.True(exitCode is 0 or 1 && !hasFailed && output.Any(char.IsAsciiDigit), output);
    }

    private static string ReplacePlaceholder(string argument) => argument switch
    {
        "ETCD" => Needs.Program("etcd"),
        "FOLDER" => AppContext.BaseDirectory,
        _ => argument,
    };

    private static Task<(int ExitCode, string Output)> BenchmarkAsync(IEnumerable<string> arguments) =>
        DotnetAsync(["run", "--no-build", "-c", "Release", "--project", Project, "--", .. arguments]);

    private static async Task<(int ExitCode, string Output)> DotnetAsync(string[] arguments)
    {
        await using var process = ChildProcess.StartInSourceTree(arguments, Programs.RepositoryRoot);
        return (await process.WaitForExitAsync(TestTimeout.LongWork), process.Output.ToString());
    }

    [GeneratedRegex("(^|`)benchmark (?<arguments>[^`#\r\n]+)", RegexOptions.Multiline)]
    private static partial Regex Command();
}
