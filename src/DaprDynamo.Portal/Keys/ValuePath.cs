namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Builds the displayed location of a part of a value, such as <c>photos[0].data</c>. Its length is limited, because one huge property name
/// would otherwise be copied for each of the many parts below it.
/// </summary>
internal static class ValuePath
{
    internal const int MaxLength = 200;

    internal static string OfProperty(string parent, string name) => Truncate(parent.Length == 0 ? name : $"{parent}.{name}");

    internal static string OfItem(string parent, int index) => Truncate($"{parent}[{index}]");

    private static string Truncate(string path) => path.Length <= MaxLength ? path : $"…{path[^(MaxLength - 1)..]}";
}
