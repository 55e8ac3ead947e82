using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool.Options;

/// <summary>Walks the tool's command tree and checks that no option is ignored: each is obeyed, or rejected without any effect.</summary>
public sealed class EveryOptionTests(RecordingNode node) : IClassFixture<RecordingNode>
{
    // The commands that start a host and are excluded here. Their options are configuration settings, which the hosts' own tests cover.
    private static readonly string[] Hosts = ["node", "portal", "state-store"];

    private static readonly Dictionary<string, Command> Tree = Walk("", ToolRun.CreateCommandTree()).ToDictionary(StringComparer.Ordinal);

    public static TheoryData<string> Commands =>
        [.. Tree.Keys.Where(path => Tree[path].Action is not null).Except(Hosts, StringComparer.Ordinal)];

    private static IEnumerable<string> AllOptions => Tree
        .Where(command => !Hosts.Contains(command.Key, StringComparer.Ordinal))
        .SelectMany(command => OptionsOf(command.Key))
        .SelectMany(option => option.Aliases.Append(option.Name))
        .Distinct(StringComparer.Ordinal);

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Tier", "Release")]
    public async Task Every_option_and_pair_of_options_takes_effect_or_is_rejected(string command)
    {
        Assert.True(CommandSpecs.All.TryGetValue(command, out var spec), $"Describe '{command}' in {nameof(CommandSpecs)}.");
        var obeyed = new SortedSet<string>(spec.NeedServer, StringComparer.Ordinal);
        foreach (var form in spec.Forms)
        {
            foreach (var options in spec.CombinationsOf(form))
            {
                obeyed.UnionWith(await TryAsync(command, spec, form, options));
            }
        }

        Assert.Equal(OptionsOf(command).Select(option => option.Name).Order(StringComparer.Ordinal), obeyed);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Tier", "CI")]
    public async Task Option_of_another_command_is_rejected_with_the_commands_that_accept_it(string command)
    {
        using var trial = await ArrangeAsync([]);
        var own = OptionsOf(command).SelectMany(option => option.Aliases.Append(option.Name));
        string[] valid = [.. Words(command), .. CommandSpecs.All[command].Forms[^1].Arguments(trial)];
        foreach (var option in AllOptions.Except(own, StringComparer.Ordinal).Append("--read-only").Append("--urls"))
        {
            await ShouldRejectAsync(trial, [.. valid, option], $"{option} applies only to '");
        }

        foreach (var option in OptionsOf("").Select(option => option.Name).Except(own, StringComparer.Ordinal))
        {
            var value = option is "--ephemeral" or "--state-store" ? "true" : "1";
            await ShouldRejectAsync(trial, [$"{option}={value}", .. valid], option);
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Tier", "CI")]
    public async Task Misspelled_option_is_rejected_with_a_suggestion(string command)
    {
        using var trial = await ArrangeAsync([]);
        string[] valid = [.. Words(command), .. CommandSpecs.All[command].Forms[^1].Arguments(trial)];
        foreach (var name in OptionsOf(command).Select(option => option.Name))
        {
            string[] typos = [name[1..], name.Remove(3, 1), $"{name}x", name.ToUpperInvariant()];
            foreach (var typo in typos)
            {
                await ShouldRejectAsync(trial, [.. valid, typo], $"Did you mean '{name}'?");
            }

            await ShouldRejectAsync(trial, [.. valid, $"\u2013{name[2..]}"], "typographic dash");
            await ShouldRejectAsync(trial, [.. valid, $"\u2014{name[2..]}=1"], "typographic dash");
            await ShouldRejectAsync(trial, [.. valid, $"{name}\r"], "LF line endings");
            await ShouldRejectAsync(trial, [.. valid, $"{name} 1"], "quotation marks");
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Tier", "CI")]
    public async Task Empty_or_missing_option_value_is_rejected(string command)
    {
        using var trial = await ArrangeAsync([]);
        string[] valid = [.. Words(command), .. CommandSpecs.All[command].Forms[0].Arguments(trial)];
        foreach (var name in OptionsOf(command).Where(option => option.Arity.MinimumNumberOfValues > 0).Select(option => option.Name))
        {
            await ShouldRejectAsync(trial, [.. valid, name], name);
            await ShouldRejectAsync(trial, [.. valid, $"{name}=", "1"], name);
            foreach (var next in OptionsOf(command))
            {
                await ShouldRejectAsync(trial, [.. valid, name, next.Name], $"{name} needs a value");
            }

            if (name is not ("--after" or "--api-token" or "--cluster-token"))
            {
                await ShouldRejectAsync(trial, [.. valid, name, ""], $"{name} cannot be empty");
            }

            // Check that the tool rejects a value with a line break and a quote. Skip the options that take part of a key, a folder, a
            // zone or a workflow's name, because those may contain such characters. A node checks the syntax of a filter.
            if (name is not ("--after" or "--prefix" or "--exclude" or "--delimiter" or "--data" or "--zone"
                or "--app" or "--namespace" or "--id" or "--name" or "--start" or "--end" or "--filter"))
            {
                await ShouldRejectAsync(trial, [.. valid, name, "é\n\""], name.TrimStart('-'));
            }
        }
    }

    [Fact]
    public async Task Node_and_portal_reject_the_options_of_other_commands()
    {
        foreach (var option in AllOptions)
        {
            Assert.Equal(ExitCodes.BadArguments, await RunAsync<NodeOptions>(option, NodeOptions.Section));
            Assert.Equal(ExitCodes.BadArguments, await RunAsync<PortalOptions>(option, PortalOptions.Section));
        }

        static Task<int> RunAsync<TOptions>(string option, string section)
            where TOptions : new() =>
            HostCommand.RunAsync<TOptions>([option], "", section, static () => Task.FromResult(ExitCodes.Success), HostArgument.Http);
    }

    private static IEnumerable<(string Path, Command Command)> Walk(string path, Command command) =>
        command.Subcommands.SelectMany(child => Walk($"{path} {child.Name}".TrimStart(), child)).Prepend((path, command));

    private static IEnumerable<Option> OptionsOf(string command) =>
        Tree[command].Options.Where(option => option.Name is not ("--help" or "--version"));

    private static string[] Words(string command) => command.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static async Task ShouldDescribeInHelpAsync(string command, JsonElement result)
    {
        using var tool = new ToolRun();
        var help = (await tool.RunAsync([.. Words(command), "--help"])).Output;
        JsonElement[] items = result.ValueKind == JsonValueKind.Array ? [.. result.EnumerateArray()] : [result];
        var properties = items.Where(item => item.ValueKind == JsonValueKind.Object).SelectMany(item => item.EnumerateObject());
        Assert.All(properties, property => Assert.Contains($"\"{property.Name}\"", help, StringComparison.Ordinal));
    }

    private static async Task ShouldRejectAsync(Trial trial, string[] arguments, string expectedText)
    {
        await trial.RunAsync(arguments);
        var (exitCode, _, messages) = trial.Result;
        Assert.True(
            exitCode == ExitCodes.BadArguments && messages.Contains(expectedText, StringComparison.OrdinalIgnoreCase),
            $"Expected exit code 2 and \"{expectedText}\" from {string.Join(' ', arguments)}: {trial.Result}");
        Assert.DoesNotContain("System.", messages, StringComparison.Ordinal);
        trial.ShouldHaveChangedNothing();
    }

    /// <summary>Runs a command with one combination of options, and checks the result against the command's specification.</summary>
    /// <returns>The options that took effect; empty if the tool rejected the combination, as the specification requires.</returns>
    private async Task<string[]> TryAsync(string command, CommandSpec spec, CommandForm form, string[] options)
    {
        using var trial = await ArrangeAsync(options, spec.StoredValue);
        string[] arguments =
        [
            .. Words(command),
            .. form.Arguments(trial),
            .. options.SelectMany(name => spec.Options[name].Value is { } value ? [name, value(trial)] : new[] { name }),
        ];
        if (spec.MustReject(form, options))
        {
            await ShouldRejectAsync(trial, arguments, "");
            return [];
        }

        await trial.RunAsync(arguments);
        var description = $"{string.Join(' ', arguments)}: {trial.Result}";
        var hasResult = trial.Result.ExitCode is ExitCodes.Success or ExitCodes.Unsafe or ExitCodes.Unhealthy;
        Assert.True(hasResult && form.IsDone(trial), $"Failed: {description}");
        Assert.All(options, name => Assert.True(spec.Options[name].IsObeyed(trial), $"{name} was ignored: {description}"));
        if (options.Contains("--json"))
        {
            await ShouldDescribeInHelpAsync(command, trial.Result.Json);
        }

        return options;
    }

    private async Task<Trial> ArrangeAsync(string[] options, Func<Trial, string>? storedValue = null)
    {
        var trial = new Trial(node);
        await trial.ArrangeAsync(options, storedValue);
        return trial;
    }
}
