using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Settings;

/// <summary>Reads a variable that selects a cluster. An empty one is a script's mistake, and must not select another.</summary>
internal static class SelectingVariable
{
    /// <returns>Null if the variable is not set.</returns>
    /// <exception cref="ToolException">The variable is empty.</exception>
    internal static string? Read(Func<string, string?> variable, string name) => variable(name) switch
    {
        "" => throw new ToolException($"{name} is empty. Give it a value, or unset it.", ExitCodes.BadArguments),
        var value => value,
    };
}
