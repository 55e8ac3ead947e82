using System.Globalization;
using System.Text.Json;
using DaprDynamo.Disk;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>
/// Persists the list of the local cluster's nodes in its data folder, in the order in which they were added. For an ephemeral cluster, the
/// list is kept in memory only.
/// </summary>
internal sealed class ClusterFolder
{
    private const string FileName = "nodes";

    private readonly string? _file;

    private ClusterFolder(string? file, IReadOnlyList<NodeEntry> nodes, bool isNew)
    {
        _file = file;
        Nodes = nodes;
        IsNew = isNew;
    }

    /// <summary>The nodes, the oldest first.</summary>
    internal IReadOnlyList<NodeEntry> Nodes { get; private set; }

    /// <summary>Whether the folder held no cluster when it was opened.</summary>
    internal bool IsNew { get; }

    /// <summary>Reads the node list of an existing cluster, or creates the folder and list of a new one.</summary>
    /// <exception cref="StartupFailureException">The folder cannot be used, or its number of nodes differs from <c>--nodes</c>.</exception>
    internal static ClusterFolder Open(LocalClusterOptions options)
    {
        var requested = CreateNumberedNodes(options.NodeCount);
        if (options.DataDirectory is not { } folder)
        {
            return new(null, requested, isNew: true);
        }

        var file = Path.Combine(folder, FileName);
        try
        {
            PrivateFiles.CreateDirectory(folder);
            if (!FileProbe.Exists(file))
            {
                var made = new ClusterFolder(file, requested, isNew: true);
                made.Write(requested);
                return made;
            }

            var nodes = Read(file);
            if (options.IsNodeCountSpecified && nodes.Count != options.NodeCount)
            {
                throw new StartupFailureException(
                    $"The folder {folder} contains a cluster of {FormatNodeCount(nodes)}: {string.Join(", ", nodes.Select(node => node.Id))}. "
                    + "To resize that cluster, start it without --nodes, then use 'join' or 'leave'. "
                    + "To create a new cluster, choose another folder with --data.");
            }

            return new(file, nodes, isNew: false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StartupFailureException($"Cannot use the data folder {folder}: {failure.Message}", failure);
        }
    }

    /// <summary>Replaces the persisted list.</summary>
    /// <exception cref="IOException">The file could not be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The process may not write the file.</exception>
    internal void Write(IReadOnlyList<NodeEntry> nodes)
    {
        if (_file is not null)
        {
            var entries = nodes.Select(node => new { node.Number, node.Zone });
            AtomicFile.Write(_file, _file + ".next", JsonSerializer.SerializeToUtf8Bytes(entries, JsonSerializerOptions.Web));
        }

        Nodes = nodes;
    }

    private static List<NodeEntry> Read(string file)
    {
        var text = File.ReadAllText(file);

        // Accept a file that contains only the number of nodes, which is the format of older releases.
        if (int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var count)
            && count is >= 1 and <= LocalControl.MaxNodes)
        {
            return CreateNumberedNodes(count);
        }

        try
        {
            var nodes = JsonSerializer.Deserialize<List<NodeEntry>>(text, JsonSerializerOptions.Web);
            if (nodes is { Count: > 0 } && nodes.TrueForAll(node => node is { Number: >= 1 and <= LocalControl.MaxNodes })
                && nodes.DistinctBy(node => node.Number).Count() == nodes.Count)
            {
                return nodes;
            }
        }
        catch (JsonException)
        {
            // Fall through to the exception below, which reports every kind of invalid content.
        }

        throw new StartupFailureException($"The file {file} is not a valid list of nodes. Choose another folder with --data.");
    }

    private static List<NodeEntry> CreateNumberedNodes(int count) =>
        [.. Enumerable.Range(1, count).Select(number => new NodeEntry(number))];

    private static string FormatNodeCount(List<NodeEntry> nodes) => nodes.Count == 1 ? "1 node" : $"{nodes.Count} nodes";
}
