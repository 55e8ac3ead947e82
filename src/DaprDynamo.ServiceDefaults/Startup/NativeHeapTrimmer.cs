using System.Runtime.InteropServices;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Hosting;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>
/// Periodically returns the free pages of the C library's heap to the operating system. The JIT compiler, compression and SQLite use that
/// heap briefly on many threads, and glibc would keep each thread's peak resident. It does nothing with other C libraries.
/// </summary>
public sealed class NativeHeapTrimmer(TimeProvider time) : BackgroundService, IPeriodicService
{
    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);

    /// <summary>The signature of glibc's <c>malloc_trim</c>, which returns 1 if it has released memory, and otherwise 0.</summary>
    public delegate int TrimFunction(nuint keptBytes);

    /// <inheritdoc/>
    public string LoopName => "native-heap-trim";

    /// <inheritdoc/>
    public Action? OnPassCompleted { get; set; }

    /// <summary>Returns <c>malloc_trim</c>; null if the process does not use glibc.</summary>
    public static TrimFunction? FindTrimFunction() =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address)
            ? Marshal.GetDelegateForFunctionPointer<TrimFunction>(address)
            : null;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (FindTrimFunction() is not { } trim)
        {
            return;
        }

        using var timer = new PeriodicTimer(TrimInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            trim(keptBytes: 0);
            OnPassCompleted?.Invoke();
        }
    }
}
