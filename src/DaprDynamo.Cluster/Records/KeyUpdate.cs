namespace DaprDynamo.Cluster.Records;

/// <summary>
/// What a callback of <see cref="RecordTransaction.UpdateWithResult{TResult}"/> returns: the key's new stored state, and a result for the
/// caller.
/// </summary>
/// <param name="Stored">The record and register to store; the same objects as before to write nothing.</param>
/// <param name="Result">What the caller receives once both are durable.</param>
internal readonly record struct KeyUpdate<TResult>(StoredKey Stored, TResult Result);
