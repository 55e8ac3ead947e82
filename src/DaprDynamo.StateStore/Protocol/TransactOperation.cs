namespace DaprDynamo.StateStore.Protocol;

internal sealed partial class TransactOperation
{
    /// <summary>Empty for an operation of a kind that a later version of Dapr has added.</summary>
    internal string Key => Set?.Key ?? Delete?.Key ?? "";

    internal ETag? Etag => Set?.Etag ?? Delete?.Etag;

    internal bool IsFirstWrite => Set?.Options?.Concurrency == Concurrency.FirstWrite;
}
