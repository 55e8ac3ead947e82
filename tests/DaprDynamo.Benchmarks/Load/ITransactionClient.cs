namespace DaprDynamo.Benchmarks.Load;

/// <summary>A benchmark client that supports transactions.</summary>
internal interface ITransactionClient : IConditionalClient
{
    const int KeysPerTransaction = 3;

    /// <summary>Writes the client's next keys atomically, if each still has the version that the client last wrote.</summary>
    /// <returns>The HTTP status, or its equivalent for another protocol.</returns>
    Task<int> TransactOnOwnKeysAsync();
}
