using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>
/// Makes settings such as <c>DOTNET_GCHeapHardLimit=0x8000000</c> work in a native program. Its runtime ignores numbers that start with
/// <c>0x</c> and names that start with <c>COMPlus_</c>, and would run without the memory limit.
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

        // The first of two variables with one name takes effect, and DOTNET_ has precedence.
        var variables = ProcessImage.ReadVariables().OrderBy(static each => each.StartsWith("COMPlus_", StringComparison.Ordinal)).ToList();
        var corrected = variables.ConvertAll(static each => GcVariable().Replace(each, "DOTNET_${name}="));
        if (!corrected.SequenceEqual(variables))
        {
            ProcessImage.Replace(program, args, corrected);
        }
    }

    [GeneratedRegex(@"^(DOTNET|COMPlus)_(?<name>(GC|gc)\w+)=(0[xX])*")]
    private static partial Regex GcVariable();
}
