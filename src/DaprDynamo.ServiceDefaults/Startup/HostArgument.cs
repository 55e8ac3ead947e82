using System.Collections.Immutable;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>A command-line argument that a host accepts in addition to the settings in its own section.</summary>
/// <param name="Name">The argument, such as <c>--urls</c>. A section's name, such as <c>--Kestrel</c>, covers all its settings.</param>
/// <param name="Description">The text for <c>--help</c>; null to leave the argument out of the help.</param>
/// <param name="IsSwitch">Whether the argument is a flag without a value, instead of a setting.</param>
public sealed record HostArgument(string Name, string? Description = null, bool IsSwitch = false)
{
    /// <summary>The settings of a host that listens for HTTP requests.</summary>
    public static ImmutableArray<HostArgument> Http { get; } =
    [
        new("--urls", "Address to listen on, such as http://127.0.0.1:5000."), new("--http_ports"), new("--https_ports"),
        new("--environment"), new($"--{HostSettings.AllowedHosts}"), new($"--{HostSettings.AllowedOrigins}"), new("--Kestrel"),
    ];

    /// <summary>Returns whether an argument of the command line, with or without <c>=value</c>, is this one.</summary>
    internal bool Matches(string argument) => IsSwitch
        ? argument.Split('=')[0] == Name
        : argument.Split('=', ':')[0].Equals(Name, StringComparison.OrdinalIgnoreCase);
}
