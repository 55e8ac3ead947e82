using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup;

/// <summary>A restore has written nothing, because the cluster has keys with other values than the backup, or that it lacks.</summary>
/// <param name="keys">Those keys.</param>
public sealed class MixedStateException(KeyTally keys) : Exception("Existing keys differ from the backup.")
{
    /// <summary>Returns the cause, in sentences.</summary>
    /// <param name="formatKey">Converts a key to the text to display.</param>
    public string Describe(Func<string, string> formatKey) =>
        $"The cluster differs from the backup in {CountText.Of(keys.Count, "existing key")}, such as '{formatKey(keys.Example!)}'. "
            + "Restoring beside other values would mix two states, so nothing was written.";
}
