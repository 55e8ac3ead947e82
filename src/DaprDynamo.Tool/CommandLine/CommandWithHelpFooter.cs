using System.CommandLine;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>A command with additional text at the end of its help. That text does not appear in the list of commands.</summary>
/// <param name="description">The one-line description.</param>
/// <param name="footer">The additional text.</param>
internal sealed class CommandWithHelpFooter(string name, string description, string footer) : Command(name, description)
{
    internal string Footer { get; } = footer;
}
