using System.CommandLine;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>Creates <c>--yes</c> for the commands that prompt before an irreversible action.</summary>
internal static class Confirmation
{
    internal static Option<bool> CreateYesOption() => new("--yes", "-y") { Description = "Skip the confirmation prompt." };
}
