namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// A benchmark client for the requests that sessions, caches and Dapr state consist of. It uses a separate set of keys for them.
/// </summary>
internal interface ISessionClient : IStoreClient
{
    /// <summary>The size of the batches that <see cref="OverwriteBatchAsync"/> sends, if the client has that many keys.</summary>
    const int OverwritesPerBatch = 100;

    /// <summary>Whether the store can read a key and extend its expiry in one request.</summary>
    bool SupportsRenewals { get; }

    /// <summary>Creates all session keys of the client, and the key that all clients share.</summary>
    Task CreateSessionsAsync();

    /// <summary>Writes a key that has never been written before.</summary>
    /// <returns>The HTTP status, or its equivalent for another protocol.</returns>
    Task<int> CreateNewKeyAsync();

    /// <summary>Like <see cref="CreateNewKeyAsync"/>, but the write is linearizable.</summary>
    Task<int> OverwriteNewKeyAsync();

    /// <summary>Overwrites the client's next session keys in one request.</summary>
    /// <returns>200, or the status of the failed request.</returns>
    Task<int> OverwriteBatchAsync();

    /// <summary>Replaces a value with a linearizable write.</summary>
    /// <param name="usesSharedKey">True for the key that all clients share; false for the client's next session key.</param>
    /// <returns>The HTTP status, or its equivalent for another protocol.</returns>
    Task<int> OverwriteAsync(bool usesSharedKey);

    /// <summary>Reads a value linearizably. The parameter and the result are those of <see cref="OverwriteAsync"/>.</summary>
    Task<int> GetStrongAsync(bool usesSharedKey);

    /// <summary>Reads a value and extends its expiry. The parameter and the result are those of <see cref="OverwriteAsync"/>.</summary>
    /// <exception cref="NotSupportedException"><see cref="SupportsRenewals"/> is false.</exception>
    Task<int> RenewAsync(bool usesSharedKey);
}
