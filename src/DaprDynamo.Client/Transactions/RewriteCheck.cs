using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Updates;

namespace DaprDynamo.Client.Transactions;

/// <summary>
/// Applies <see cref="LossCheck"/> to the values that a computed transaction may rewrite: those whose key it replaces, or whose type it
/// writes. It may read any other value partially.
/// </summary>
internal static class RewriteCheck
{
    /// <exception cref="NotSupportedException">A type does not read back what it stores.</exception>
    internal static void Check(KeySnapshot read, IReadOnlyList<TransactionOperation> operations, ValueWriter values)
    {
        var writes = operations.Where(static operation => operation.Kind
            is TransactionOperationKind.Create or TransactionOperationKind.Replace or TransactionOperationKind.Overwrite).ToList();
        var writtenKeys = writes.Select(static write => write.Key).ToHashSet(StringComparer.Ordinal);
        foreach (var keysOfType in read.TypedReads.GroupBy(static each => each.Type, static each => each.Key))
        {
            var type = keysOfType.Key;
            var writesOfType = writes.FindAll(write => type.IsInstanceOfType(write.Value));
            foreach (var key in keysOfType.Where(key => writesOfType.Count > 0 || writtenKeys.Contains(key)))
            {
                LossCheck.CheckRead(key, read.GetRaw(key).Siblings, type, values);
            }

            foreach (var write in ValueJson.CanLose(type, values.Json) ? writesOfType : [])
            {
                LossCheck.CheckReadBack(write.Key, ValueJson.SerializeAs(write.Value, type, values.Json), type, values.Json);
            }
        }
    }
}
