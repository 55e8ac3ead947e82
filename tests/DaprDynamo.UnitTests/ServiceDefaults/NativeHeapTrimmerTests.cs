using System.Runtime.InteropServices;
using DaprDynamo.ServiceDefaults.Startup;
using Xunit;

namespace DaprDynamo.UnitTests.ServiceDefaults;

public sealed class NativeHeapTrimmerTests
{
    [Fact]
    public void Freed_native_memory_is_released_where_the_C_library_is_glibc()
    {
        var usesGlibc = OperatingSystem.IsLinux() && !RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal);
        var trim = NativeHeapTrimmer.FindTrimFunction();

        // Free every second block, so that the free pages lie between used ones, where free() never releases them.
        var pairs = Enumerable.Range(0, 32).Select(_ => (Freed: Marshal.AllocHGlobal(65_536), Kept: Marshal.AllocHGlobal(65_536))).ToList();
        pairs.ForEach(pair => Marshal.FreeHGlobal(pair.Freed));
        var result = trim?.Invoke(keptBytes: 0);
        pairs.ForEach(pair => Marshal.FreeHGlobal(pair.Kept));

        Assert.Equal(usesGlibc ? 1 : null, result);
    }
}
