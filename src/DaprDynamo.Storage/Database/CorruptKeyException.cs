using System.Diagnostics.CodeAnalysis;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Aborts a read that a corrupt primary key may have misled. It never leaves the store, which runs the repair and then repeats the read.
/// </summary>
/// <param name="repair">Repairs the table, in the database writer's transaction.</param>
[SuppressMessage("Design", "CA1064", Justification = "The store handles the exception, and reports a failed repair as a StoreException.")]
internal sealed class CorruptKeyException(Action<WriteSession> repair) : Exception("A row's primary key is corrupt.")
{
    public Action<WriteSession> Repair => repair;
}
