namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>A recorded system call that changes a file, syncs it, or prints an acknowledgement.</summary>
internal closed record DiskCall
{
    public sealed record Create(string Path) : DiskCall;

    public sealed record Write(string Path, long Offset, byte[] Bytes) : DiskCall;

    public sealed record Truncate(string Path, long Size) : DiskCall;

    public sealed record Rename(string Path, string NewPath) : DiskCall;

    public sealed record Delete(string Path) : DiskCall;

    /// <summary>The start of a sync of a file or folder. The sync covers only the changes made before this point.</summary>
    public sealed record BeginSync(int Thread, string Path) : DiskCall;

    /// <summary>The successful completion of the file or folder sync that the given thread started with <see cref="BeginSync"/>.</summary>
    public sealed record EndSync(int Thread) : DiskCall;

    /// <summary>A line that the crash writer printed to acknowledge a write.</summary>
    public sealed record Print(string Line) : DiskCall;
}
