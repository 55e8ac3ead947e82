namespace DaprDynamo.Client.Http;

/// <summary>
/// A prefix that the client's token may read, for operations that need some key or prefix, but no particular one. It is empty until a node
/// denies a read and names another. Remembering it avoids a rejected request for every operation, which would count as a cluster problem.
/// </summary>
internal sealed class ReadablePrefix
{
    private volatile string _prefix = "";

    /// <summary>Runs a read with the prefix. After a denial, it runs once more if the node has named another prefix.</summary>
    internal async Task<T> UseAsync<T>(Func<string, Task<T>> read)
    {
        try
        {
            return await read(_prefix).ConfigureAwait(false);
        }
        catch (DaprDynamoException denied) when (denied.ReadablePrefix is { } granted)
        {
            _prefix = granted;
            return await read(granted).ConfigureAwait(false);
        }
    }
}
