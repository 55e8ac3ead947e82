namespace DaprDynamo.Backup.Files;

/// <summary>A file that appears under its name only when it is committed. Disposing of it earlier discards the content.</summary>
public interface IPendingFile : IAsyncDisposable
{
    /// <summary>The stream that receives the content.</summary>
    Stream Stream { get; }

    /// <summary>Makes the file durable, and gives it its name.</summary>
    /// <exception cref="IOException">The storage is full or failing.</exception>
    Task CommitAsync();
}
