using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Disk;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Persists the members' addresses in <c>nodes.json</c>, so that a restarted portal can find the cluster when all configured seeds are
/// down. A missing or unreadable file is treated as empty. A hanging disk delays the caller for a limited time.
/// </summary>
internal sealed class KnownNodesFile(PortalOptions options, TimeProvider time, ILogger<KnownNodesFile> logger)
{
    // The name under which the cluster ID is stored among the node entries. Earlier releases skip this entry, because its name is not a
    // valid node ID and its value is not an address.
    private const string ClusterIdPropertyName = "$clusterId";

    private readonly string _file = Path.Combine(options.EffectiveDataDirectory, "nodes.json");
    private readonly DiskGate _disk = new("The file of known nodes", time, logger);
    private volatile IReadOnlyList<NodeAddress>? _nodes;

    /// <summary>Returns the last saved members; none if the disk hangs before they have been loaded.</summary>
    internal async Task<IReadOnlyList<NodeAddress>> ReadAsync(CancellationToken cancellationToken) =>
        _nodes ?? await _disk.RunUnlessStalledAsync(LoadOnce, usesDisk: options.RememberNodes, cancellationToken) ?? [];

    /// <summary>Saves the members if they have changed. Their order does not matter.</summary>
    internal async Task WriteAsync(IEnumerable<NodeAddress> nodes, CancellationToken cancellationToken)
    {
        List<NodeAddress> next = [.. nodes.OrderBy(node => node.Name, StringComparer.Ordinal)];
        var saved = await ReadAsync(cancellationToken);
        if (options.RememberNodes && !next.SequenceEqual(saved))
        {
            // The gate skips the write while the disk hangs. The caller offers the members again after each poll.
            await _disk.RunUnlessStalledAsync(() => Save(next), usesDisk: true, cancellationToken);
        }
    }

    private IReadOnlyList<NodeAddress> LoadOnce() => _nodes ??= Load();

    private bool Save(List<NodeAddress> next)
    {
        _nodes = next;
        try
        {
            PrivateFiles.CreateDirectory(options.EffectiveDataDirectory);
            var entries = next.ToDictionary(node => node.Name, string? (node) => node.Uri.OriginalString);
            entries[ClusterIdPropertyName] = next.FirstOrDefault()?.ClusterId;
            AtomicFile.Write(_file, _file + ".new", JsonSerializer.SerializeToUtf8Bytes(entries));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Failed to save the members' addresses to nodes.json: {Failure}", failure.Message);
        }

        return true;
    }

    private List<NodeAddress> Load()
    {
        if (!options.RememberNodes || !File.Exists(_file))
        {
            return [];
        }

        try
        {
            var nodes = JsonSerializer.Deserialize<Dictionary<string, Uri>>(File.ReadAllText(_file)) ?? [];
            var clusterId = nodes.GetValueOrDefault(ClusterIdPropertyName)?.OriginalString;
            return
            [
                .. nodes.Where(node => IsAddress(node.Value))
                    .Select(node => new NodeAddress(node.Key, node.Value) { ClusterId = clusterId })
                    .OrderBy(node => node.Name, StringComparer.Ordinal),
            ];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            logger.LogWarning("Failed to read the members' addresses from nodes.json: {Failure}", failure.Message);
            return [];
        }
    }

    private static bool IsAddress(Uri? address) =>
        address?.IsAbsoluteUri == true && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps);
}
