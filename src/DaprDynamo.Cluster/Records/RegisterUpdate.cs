using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// What a callback of <see cref="RegisterStore.ChangeAsync"/> returns: the key's new Paxos register, and a result for the caller.
/// </summary>
/// <param name="Register">The register to store; the same object as before to write nothing.</param>
/// <param name="Result">What the caller receives once the register is durable.</param>
internal readonly record struct RegisterUpdate<TResult>(Register Register, TResult Result);

/// <summary>
/// What a callback of <see cref="RegisterStore.ChangeRegisterAndRecordAsync"/> returns: the key's new Paxos register and record, and a
/// result for the caller.
/// </summary>
/// <param name="Register">The register to store; the same object as before to leave it unchanged.</param>
/// <param name="Record">The record to store; the same object as before to leave it unchanged.</param>
/// <param name="Result">What the caller receives once both are durable.</param>
internal readonly record struct RegisterAndRecordUpdate<TResult>(Register Register, StoredRecord? Record, TResult Result);
