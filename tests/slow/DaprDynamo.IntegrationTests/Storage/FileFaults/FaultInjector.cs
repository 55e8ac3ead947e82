using System.Runtime.InteropServices;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>Controls <c>faults.c</c>, which this process has preloaded, for one run of a scenario.</summary>
/// <param name="number">The number of the first operation that fails, counting from 1.</param>
/// <param name="error">The errno with which it fails.</param>
/// <param name="isLasting">Whether all later operations fail too.</param>
internal sealed class FaultInjector(string folder, int number, int error, bool isLasting)
{
    public const string LibraryVariable = "LD_PRELOAD";

    private static readonly nint Library = NativeLibrary.Load(Environment.GetEnvironmentVariable(LibraryVariable)!);

    private delegate void ArmFaults([MarshalAs(UnmanagedType.LPUTF8Str)] string folder, int first, int last, int error);

    private delegate nint DisarmFaults();

    public bool IsLasting => isLasting;

    /// <summary>
    /// Whether the product works around the error by design: a node starts on a full disk, and a backup needs no right to read its folder
    /// or to link a file.
    /// </summary>
    public bool IsExpectedError => error is FileFaultTests.NoSpace or FileFaultTests.AccessDenied;

    /// <summary>The failed operation, such as <c>flush ./store.db by SQLite</c>; empty if the task had fewer.</summary>
    public string FailedOperation { get; private set; } = "";

    /// <summary>Runs a task while the operations in the folder are counted.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> task)
    {
        Find<ArmFaults>("arm_faults")(folder, number, isLasting ? int.MaxValue : number, error);
        try
        {
            return await task();
        }
        finally
        {
            FailedOperation = Marshal.PtrToStringUTF8(Find<DisarmFaults>("disarm_faults")())!;
        }
    }

    private static T Find<T>(string name) => Marshal.GetDelegateForFunctionPointer<T>(NativeLibrary.GetExport(Library, name));
}
