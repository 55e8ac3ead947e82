using DaprDynamo.Backup.Edits;
using DaprDynamo.Client;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Keys;

/// <summary>Runs a command's <see cref="OperatorWrites"/>, and prints their warning on standard error.</summary>
internal static class OperatorWriteRunner
{
    internal static async Task<T> RunWritesAsync<T>(this Terminal terminal, DaprDynamoClient keys, Func<OperatorWrites, Task<T>> action)
    {
        var writes = new OperatorWrites(keys);
        try
        {
            return await action(writes);
        }
        finally
        {
            if (writes.Warning is { } warning)
            {
                await terminal.WriteMessageAsync($"Warning: {warning}");
            }
        }
    }
}
