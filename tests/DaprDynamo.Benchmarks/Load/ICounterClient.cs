namespace DaprDynamo.Benchmarks.Load;

/// <summary>A benchmark client that can count, in the best way that its store offers.</summary>
internal interface ICounterClient : IStoreClient
{
    /// <summary>Adds 1 to the counter that all clients share.</summary>
    /// <returns>The HTTP status, or its equivalent for another protocol.</returns>
    Task<int> IncrementAsync();
}
