using System.Collections.Concurrent;
using System.Net.Sockets;

namespace DaprDynamo.StateStore.Sockets;

/// <summary>An open connection from a sidecar, with the components that it has used. Every request has it as a feature.</summary>
internal sealed class SidecarConnection(Socket socket)
{
    private readonly ConcurrentDictionary<string, bool> _componentNames = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the connection has been closed.</summary>
    internal Task Closed => _closed.Task;

    /// <summary>Returns the sidecar's process; null if it is not visible.</summary>
    internal SidecarProcess? FindProcess() => SidecarProcess.Of(socket);

    internal bool HasUsed(string componentName) => _componentNames.ContainsKey(componentName);

    internal void RecordUse(string componentName)
    {
        // Check first, because every request calls this method and only adding takes a lock.
        if (!HasUsed(componentName))
        {
            _componentNames[componentName] = true;
        }
    }

    internal void MarkClosed() => _closed.SetResult();
}
