using System.CommandLine;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>config</c> command: shows and changes the saved address and tokens.</summary>
internal static class ConfigCommand
{
    private static readonly SavedSetting[] Settings =
    [
        new("address", ClusterConnectionSettings.AddressVariable, IsSecret: false,
            saved => saved.Address, (saved, value) => saved with { Address = value }),
        new("api-token", ClusterConnectionSettings.ApiTokenVariable, IsSecret: true,
            saved => saved.ApiToken, (saved, value) => saved with { ApiToken = value }),
        new("cluster-token", ClusterConnectionSettings.ClusterTokenVariable, IsSecret: true,
            saved => saved.ClusterToken, (saved, value) => saved with { ClusterToken = value }),
    ];

    internal static Command Create(CommandSet set)
    {
        var command = new Command("config", "Shows or changes the saved address and tokens, which other commands use by default.")
        {
            CreateSetCommand(set),
            CreateUnsetCommand(set),
        };
        return set.ConfigureCommandWithoutCluster(command, ShowAsync);
    }

    private static Command CreateSetCommand(CommandSet set)
    {
        var name = NameArgument();
        var value = new Argument<string?>("value")
        {
            Description = "The value. Separate several addresses by commas. "
                + "For a token, omit the value and type it at the hidden prompt. This keeps the token out of the shell history.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("set", "Saves a setting. Saving a new address removes the saved tokens.") { name, value };
        return set.ConfigureCommandWithoutCluster(command, async run =>
        {
            var setting = Find(run.ValueOf(name));
            var text = run.ValueOf(value)?.Trim() ?? "";
            if (run.ValueOf(value) is null && setting.IsSecret)
            {
                text = (await run.Terminal.AskSecretAsync(setting.Name, run.Stopping)).Trim();
            }

            if (text.Length == 0)
            {
                throw new ToolException(
                    $"Specify a value for {setting.Name}, or use 'config unset {setting.Name}'.", ExitCodes.BadArguments);
            }

            var normalized = setting.IsSecret
                ? ClusterConnectionSettings.ParseToken(text, setting.Name)
                : AddressList.Format(AddressList.Parse(text));
            return await SaveAsync(run, setting, normalized);
        });
    }

    private static Command CreateUnsetCommand(CommandSet set)
    {
        var name = NameArgument();
        var command = new Command("unset", "Removes a saved setting. Removing the address also removes the saved tokens.") { name };
        return set.ConfigureCommandWithoutCluster(command, run => SaveAsync(run, Find(run.ValueOf(name)), null));
    }

    private static Argument<string> NameArgument()
    {
        var name = new Argument<string>("name") { Description = "The setting." };
        return name.AcceptOnlyFromAmong([.. Settings.Select(setting => setting.Name)]);
    }

    private static SavedSetting Find(string name) => Settings.First(setting => setting.Name == name);

    private static async Task<int> SaveAsync(Invocation run, SavedSetting setting, string? value)
    {
        var file = SettingsFile.Find(run.Terminal.GetVariable);
        var before = file.Read();
        var after = setting.Change(before, value);
        var dropsTokens = IsAddressReplaced(before, after) && (before.ApiToken ?? before.ClusterToken) is not null;
        file.Write(dropsTokens ? after with { ApiToken = null, ClusterToken = null } : after);
        await run.Terminal.WriteMessageAsync(value is null ? $"Removed {setting.Name}." : $"Saved {setting.Name} in {file.Path}.");
        if (dropsTokens)
        {
            await run.Terminal.WriteMessageAsync(
                $"Removed the saved tokens, because they were for {before.Address}. "
                + "To save tokens again, use 'config set api-token' and 'config set cluster-token'.");
        }

        return run.IsJson ? await ShowAsync(run) : ExitCodes.Success;
    }

    /// <summary>
    /// Whether an address is new or all are removed, in which case the saved tokens must be discarded. Otherwise they would be sent to
    /// another server: the new address or, after a removal, the local cluster and any address saved later.
    /// </summary>
    private static bool IsAddressReplaced(SavedSettings before, SavedSettings after) => (before.Address, after.Address) switch
    {
        (null, _) => false,
        (_, null) => true,
        var (old, next) when old == next => false,
        var (old, next) => !ClusterConnectionSettings.AllowsSavedTokens(AddressList.TryParse(old) ?? [], AddressList.Parse(next)),
    };

    private static async Task<int> ShowAsync(Invocation run)
    {
        var file = SettingsFile.Find(run.Terminal.GetVariable);
        var saved = file.Read();
        if (run.IsJson)
        {
            await run.PrintAsync(new
            {
                file = file.Path,
                address = saved.Address,
                hasApiToken = saved.ApiToken is not null,
                hasClusterToken = saved.ClusterToken is not null,
            });
            return ExitCodes.Success;
        }

        var table = new Table().Border(TableBorder.Rounded).AddColumn("Setting").AddColumn("Saved").AddColumn("Environment variable");
        foreach (var setting in Settings)
        {
            var isOverridden = !string.IsNullOrEmpty(run.Terminal.GetVariable(setting.Variable));
            table.AddRow(
                new Text(setting.Name),
                new Text(FormatSavedValue(setting, saved)),
                new Text(setting.Variable + (isOverridden ? " (set; takes precedence)" : "")));
        }

        run.Terminal.Write(table);
        await run.Terminal.WriteMessageAsync($"File: {file.Path}");
        return ExitCodes.Success;
    }

    private static string FormatSavedValue(SavedSetting setting, SavedSettings saved) => setting.Read(saved) switch
    {
        null => "",
        _ when setting.IsSecret => "(set)",
        var value => PlainText.EscapeControlCharacters(value),
    };

    /// <summary>A setting that the <c>config</c> command can show and change.</summary>
    /// <param name="Name">The setting's name on the command line.</param>
    /// <param name="Variable">The environment variable that overrides the saved value.</param>
    /// <param name="IsSecret">Whether the value must never be printed.</param>
    /// <param name="Read">Returns the saved value.</param>
    /// <param name="Change">Returns a copy of the settings with a new value.</param>
    private sealed record SavedSetting(
        string Name, string Variable, bool IsSecret, Func<SavedSettings, string?> Read, Func<SavedSettings, string?, SavedSettings> Change);
}
