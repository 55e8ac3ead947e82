using YamlDotNet.RepresentationModel;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>A YAML file of the repository, whose scalar values can be queried by path.</summary>
internal sealed class YamlFile
{
    private readonly YamlNode _root;

    private YamlFile(string path, YamlNode root)
    {
        FullPath = path;
        _root = root;
    }

    internal static string RepositoryRoot { get; } = FindRoot();

    internal string FullPath { get; }

    internal string Folder => Path.GetDirectoryName(FullPath)!;

    internal static YamlFile Read(string path) => Read(path, text => text);

    /// <summary>Reads a file, and transforms its text before parsing it.</summary>
    internal static YamlFile Read(string path, Func<string, string> transform)
    {
        var fullPath = Path.Combine(RepositoryRoot, path);
        var stream = new YamlStream();
        using var reader = new StringReader(transform(File.ReadAllText(fullPath)));
        stream.Load(reader);
        return stream.Documents is [var document]
            ? new YamlFile(fullPath, document.RootNode)
            : throw new InvalidDataException($"{path} must contain exactly one document.");
    }

    /// <summary>All scalars of the file by their paths: <c>a.b</c> for keys, <c>a[0]</c> for items of a list.</summary>
    internal IReadOnlyDictionary<string, string> Scalars() =>
        Flatten("", _root).ToDictionary(pair => pair.Path, pair => pair.Value, StringComparer.Ordinal);

    /// <summary>Gets the scalar value at a path.</summary>
    internal string this[string path] => Scalars()[path];

    /// <summary>Returns the scalars of each item of a list, keyed by their paths relative to the item.</summary>
    internal IReadOnlyList<IReadOnlyDictionary<string, string>> Items(string list) =>
    [
        .. Scalars().Where(pair => pair.Key.StartsWith($"{list}[", StringComparison.Ordinal))
            .GroupBy(pair => pair.Key[..(pair.Key.IndexOf(']', list.Length) + 1)])
            .Select(
                item => item.ToDictionary(pair => pair.Key[item.Key.Length..].TrimStart('.'), pair => pair.Value, StringComparer.Ordinal)),
    ];

    /// <summary>Returns the scalars under a path, keyed by their paths relative to it.</summary>
    internal IReadOnlyDictionary<string, string> ScalarsUnder(string path) => Scalars()
        .Where(pair => pair.Key.StartsWith(path + ".", StringComparison.Ordinal))
        .ToDictionary(pair => pair.Key[(path.Length + 1)..], pair => pair.Value, StringComparer.Ordinal);

    private static IEnumerable<(string Path, string Value)> Flatten(string path, YamlNode node) => node switch
    {
        YamlMappingNode map =>
            map.Children.SelectMany(pair => Flatten(path.Length == 0 ? $"{pair.Key}" : $"{path}.{pair.Key}", pair.Value)),
        YamlSequenceNode list => list.Children.SelectMany((item, index) => Flatten($"{path}[{index}]", item)),
        _ => [(path, ((YamlScalarNode)node).Value ?? "")],
    };

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "DaprDynamo.sln")))
        {
            folder = folder.Parent;
        }

        return folder?.FullName ?? throw new InvalidOperationException("The tests do not run below the folder of DaprDynamo.sln.");
    }
}
