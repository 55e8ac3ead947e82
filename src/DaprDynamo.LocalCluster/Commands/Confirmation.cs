using System.CommandLine;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The option of every command that asks before something that cannot be undone.</summary>
internal static class Confirmation
{
    internal static Option<bool> Yes() => new("--yes", "-y") { Description = "Skip the confirmation prompt." };
}
