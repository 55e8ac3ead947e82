namespace DaprDynamo.Client.Locks;

/// <summary>The implementation behind a <see cref="LockLease"/>, which documents these members.</summary>
internal interface ILease : IAsyncDisposable
{
    string Name { get; }

    string ETag { get; }

    CancellationToken CancellationToken { get; }

    bool IsHeld { get; }
}
