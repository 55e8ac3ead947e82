using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using DaprDynamo.Storage.Log;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Counts the writes and fsyncs of all stores in the process. It wraps each write-ahead log file, and intercepts the calls that SQLite
/// makes through its default virtual file system (https://sqlite.org/vfs.html). The interception lasts until the process exits.
/// </summary>
internal static class DiskMeter
{
    // The structure sqlite3_io_methods consists of 19 pointer-sized slots. These are the positions of xWrite and xSync among them.
    private const int MethodSlotCount = 19;
    private const int WriteSlot = 3;
    private const int SyncSlot = 5;

    private static readonly ConcurrentDictionary<nint, nint> MeteredMethodsByOriginal = new();

    // Holds the delegates that SQLite calls, so that they are never collected.
    private static readonly ConcurrentBag<Delegate> Callbacks = [];

    private static long _fsyncCount;
    private static long _writtenBytes;
    private static int _runningFsyncCount;

    private delegate int OpenFunction(nint fileSystem, nint name, nint file, int flags, nint outFlags);

    private delegate int WriteFunction(nint file, nint data, int sizeBytes, long offset);

    private delegate int SyncFunction(nint file, int flags);

    internal static long FsyncCount => Interlocked.Read(ref _fsyncCount);

    internal static long WrittenBytes => Interlocked.Read(ref _writtenBytes);

    internal static bool IsSyncing => Volatile.Read(ref _runningFsyncCount) > 0;

    internal static ILogFile OpenLog(string path) => new MeteredLogFile(LogFile.Open(path));

    /// <summary>Meters the files that SQLite opens from now on. Call it once.</summary>
    internal static void InterceptSqlite()
    {
        var fileSystem = FindFileSystem(name: 0);
        var openOffset = (int)Marshal.OffsetOf<FileSystemHead>(nameof(FileSystemHead.Open));
        Replace<OpenFunction>(fileSystem + openOffset, open => (self, name, file, flags, outFlags) =>
        {
            var result = open(self, name, file, flags, outFlags);

            // An open file starts with a pointer to its methods, which is null if the file could not be opened.
            var methods = Marshal.ReadIntPtr(file);
            if (methods != 0)
            {
                Marshal.WriteIntPtr(file, MeteredMethodsByOriginal.GetOrAdd(methods, CreateMeteredMethods));
            }

            return result;
        });
    }

    private static nint CreateMeteredMethods(nint original)
    {
        var slots = new nint[MethodSlotCount];
        Marshal.Copy(original, slots, 0, slots.Length);
        var methods = Marshal.AllocHGlobal(slots.Length * nint.Size);
        Marshal.Copy(slots, 0, methods, slots.Length);
        Replace<WriteFunction>(methods + (WriteSlot * nint.Size), write => (file, data, sizeBytes, offset) =>
        {
            Interlocked.Add(ref _writtenBytes, sizeBytes);
            return write(file, data, sizeBytes, offset);
        });
        Replace<SyncFunction>(methods + (SyncSlot * nint.Size), sync => (file, flags) =>
        {
            BeginFsync();
            var result = sync(file, flags);
            EndFsync();
            return result;
        });
        return methods;
    }

    /// <summary>Replaces the function pointer at an address with a wrapper of that function.</summary>
    private static void Replace<TFunction>(nint address, Func<TFunction, TFunction> wrap)
        where TFunction : Delegate
    {
        var wrapper = wrap(Marshal.GetDelegateForFunctionPointer<TFunction>(Marshal.ReadIntPtr(address)));
        Callbacks.Add(wrapper);
        Marshal.WriteIntPtr(address, Marshal.GetFunctionPointerForDelegate(wrapper));
    }

    private static void BeginFsync()
    {
        Interlocked.Increment(ref _runningFsyncCount);
        Interlocked.Increment(ref _fsyncCount);
    }

    private static void EndFsync() => Interlocked.Decrement(ref _runningFsyncCount);

    [DllImport("e_sqlite3", EntryPoint = "sqlite3_vfs_find")]
    private static extern nint FindFileSystem(nint name);

    /// <summary>The first fields of the structure sqlite3_vfs.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct FileSystemHead
    {
        public int Version;
        public int FileSizeBytes;
        public int MaxPathLength;
        public nint Next;
        public nint Name;
        public nint ApplicationData;
        public nint Open;
    }

    private sealed class MeteredLogFile(ILogFile inner) : ILogFile
    {
        public long SizeBytes => inner.SizeBytes;

        public byte[] Read() => inner.Read();

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            Interlocked.Add(ref _writtenBytes, bytes.Length);
            inner.Write(bytes, offset);
        }

        public void Sync()
        {
            BeginFsync();
            inner.Sync();
            EndFsync();
        }

        public void Dispose() => inner.Dispose();
    }
}
