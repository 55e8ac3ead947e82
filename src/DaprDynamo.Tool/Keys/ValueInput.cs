using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Keys;

/// <summary>Reads the text of a value from a file or a pipe. Bytes that are not valid Unicode are rejected, never replaced.</summary>
internal static class ValueInput
{
    // The maximum size of the input. It is far above the largest value, because indentation and UTF-16 make a file larger than the stored
    // value. The node enforces the exact limit.
    private const int MaxSizeMiB = 32;
    private const int ChunkSizeBytes = 64 * 1024;

    /// <summary>Reads a stream to its end and decodes it from UTF-8, UTF-16 or UTF-32.</summary>
    /// <exception cref="ToolException">The input is too large, or is in another encoding.</exception>
    internal static async Task<string> ReadAsync(Stream input, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream();
        var chunk = new byte[ChunkSizeBytes];
        while (true)
        {
            // Use WaitAsync so that Ctrl-C takes effect immediately: a read of standard input ignores its cancellation token.
            var length = await input.ReadAsync(chunk, cancellationToken).AsTask().WaitAsync(cancellationToken);
            if (length == 0)
            {
                return Decode(content.ToArray());
            }

            await content.WriteAsync(chunk.AsMemory(0, length), cancellationToken);
            if (content.Length > MaxSizeMiB * 1024 * 1024)
            {
                throw new ToolException(
                    $"The input is larger than {MaxSizeMiB} MiB. A value can be at most 1 MiB.", ExitCodes.BadArguments);
            }
        }
    }

    private static string Decode(byte[] content)
    {
        try
        {
            return Encoding.UTF8.GetString(JsonInput.ToUtf8(content).Span);
        }
        catch (JsonException invalid)
        {
            throw new ToolException(invalid.Message, ExitCodes.BadArguments);
        }
    }
}
