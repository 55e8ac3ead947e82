using YamlDotNet.RepresentationModel;

namespace DaprDynamo.StandInSidecar;

/// <summary>Helpers that load YAML documents and look up nodes by a path of keys.</summary>
internal static class Yaml
{
    internal static IReadOnlyList<YamlMappingNode> Read(string path)
    {
        var stream = new YamlStream();
        using var reader = new StreamReader(path);
        stream.Load(reader);
        return [.. stream.Documents.Select(document => document.RootNode).OfType<YamlMappingNode>()];
    }

    /// <summary>Returns the node at a path of keys, or null if there is none.</summary>
    internal static YamlNode? At(this YamlNode? node, params string[] path) =>
        path.Aggregate(node, (found, key) => found is YamlMappingNode map && map.Children.TryGetValue(key, out var next) ? next : null);

    internal static string? Text(this YamlNode? node, params string[] path) => (node.At(path) as YamlScalarNode)?.Value;

    internal static IEnumerable<KeyValuePair<string, YamlNode>> Entries(this YamlNode? node, params string[] path) =>
        (node.At(path) as YamlMappingNode)?.Children.Select(pair => KeyValuePair.Create(((YamlScalarNode)pair.Key).Value!, pair.Value))
            ?? [];

    internal static IEnumerable<YamlNode> Items(this YamlNode? node, params string[] path) =>
        (node.At(path) as YamlSequenceNode)?.Children ?? Enumerable.Empty<YamlNode>();
}
