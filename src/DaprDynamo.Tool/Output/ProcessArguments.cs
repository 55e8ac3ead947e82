using System.Text.Unicode;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// Detects arguments in a legacy encoding, such as those from a shell script saved in Windows-1252. .NET replaces their invalid bytes with
/// U+FFFD, which a key or value may also contain on purpose. Only the original bytes distinguish the two cases.
/// </summary>
internal static class ProcessArguments
{
    private const string LinuxCommandLinePath = "/proc/self/cmdline";

    /// <summary>Whether the original bytes of the command line are not valid UTF-8.</summary>
    /// <returns>False if they are valid, or if the operating system does not provide them.</returns>
    internal static bool HaveInvalidEncoding(string[] args) =>
        args.Any(arg => arg.Contains('\uFFFD', StringComparison.Ordinal))
        && File.Exists(LinuxCommandLinePath)
        && !Utf8.IsValid(File.ReadAllBytes(LinuxCommandLinePath));
}
