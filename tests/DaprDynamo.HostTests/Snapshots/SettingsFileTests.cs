using System.Text;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.TestKit.Documentation;
using Xunit;

namespace DaprDynamo.HostTests.Snapshots;

/// <summary>The settings pages match the XML documentation of the options.</summary>
public class SettingsFileTests
{
    [Fact]
    public void Node_settings_documentation_is_up_to_date_with_NodeOptions() =>
        Snapshot.AssertUpToDate(
            "src/docs/node-settings.md",
            TextOf<NodeOptions>("a storage node", NodeOptions.Section, "NodeId", "node-1") + SharedTable());

    [Fact]
    public void Portal_settings_documentation_is_up_to_date_with_PortalOptions() =>
        Snapshot.AssertUpToDate(
            "src/docs/portal-settings.md",
            TextOf<PortalOptions>("the portal", PortalOptions.Section, "ReadOnly", "true")
            + "\nThe settings for [web access, logs and Dapr](node-settings.md#web-access-logs-and-dapr) apply to the portal too.\n");

    [Fact]
    public void Every_setting_is_documented() => Assert.All(
        [
            .. SettingDescription.OfOptions<NodeOptions>(NodeOptions.Section),
            .. SettingDescription.OfOptions<PortalOptions>(PortalOptions.Section), .. Shared,
        ],
        setting => Assert.NotEmpty(setting.Summary));

    private static IEnumerable<SettingDescription> Shared =>
        [.. SettingDescription.FromKeyConstants(typeof(HostSettings)), .. SettingDescription.FromKeyConstants(typeof(SidecarVariables))];

    private static string TextOf<TOptions>(string host, string section, string example, string value)
        where TOptions : new()
    {
        var text = new StringBuilder().Append($"""
            # Settings of {host}

            Set them on the command line (`--{section}:{example}={value}`), as environment variables (`{section}__{example}={value}`), or in
            `appsettings.json`. An unknown or invalid setting prevents startup, with an error that names the setting.

            This page is generated from the XML documentation of `{typeof(TOptions).Name}`.

            | Setting | Type | Default | Range | Description |
            |---|---|---|---|---|

            """);
        foreach (var setting in SettingDescription.OfOptions<TOptions>(section))
        {
            var moreKeys = setting.Type == "list" ? ", `:1`, ..." : "";
            var defaultValue = setting.Default.Length > 0 ? $"`{setting.Default}`" : "";
            var row = $"| `{setting.Key}`{moreKeys} | {setting.Type} | {defaultValue} | {setting.Range} | {setting.Summary} |\n";
            text.Append(row.Replace("  ", " ", StringComparison.Ordinal));
        }

        return text.ToString();
    }

    private static string SharedTable()
    {
        var text = new StringBuilder().Append("""

            ## Web access, logs and Dapr

            | Setting | Description |
            |---|---|

            """);
        foreach (var setting in Shared)
        {
            text.Append($"| `{setting.Key}` | {setting.Summary} |\n");
        }

        return text.ToString();
    }
}
