namespace DaprDynamo.Backup.Files;

/// <summary>The base of streams that can be read only forwards and only asynchronously.</summary>
public abstract class AsyncReadStream : SequentialStream
{
    public override bool CanRead => true;

    public abstract override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
