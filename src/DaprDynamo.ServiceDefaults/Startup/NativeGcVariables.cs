using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>
/// Makes settings such as <c>DOTNET_GCHeapHardLimit=0x8000000</c> work in a native program. Its runtime reads hexadecimal numbers only
/// without the prefix, and would otherwise run without the memory limit.
/// </summary>
internal static partial class NativeGcVariables
{
    /// <summary>Starts the program again in the same process, if a variable needs correcting. Otherwise it returns.</summary>
    internal static void RestartIfIgnored(string[] args)
    {
        if (RuntimeFeature.IsDynamicCodeSupported || OperatingSystem.IsWindows() || Environment.ProcessPath is not { } program)
        {
            return;
        }

        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Select(static entry => $"{entry.Key}={entry.Value}").ToList();
        var corrected = variables.Select(WithoutPrefix).ToList();
        if (!corrected.SequenceEqual(variables))
        {
            // A null ends each list.
            _ = Execute(program, [program, .. args, null], [.. corrected, null]);
        }
    }

    private static string WithoutPrefix(string variable) => variable.StartsWith("DOTNET_GC", StringComparison.Ordinal)
        ? variable.Replace("=0x", "=", StringComparison.OrdinalIgnoreCase)
        : variable;

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] variables);
}
