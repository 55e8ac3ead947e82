using System.Text.Json;

namespace DaprDynamo.Backup.Formats;

/// <summary>A path of property names that are joined by dots, such as <c>address.city</c>. A name may itself contain dots.</summary>
internal static class JsonPath
{
    // MongoDB's Extended JSON wraps a value that has no JSON type in an object with one of these properties.
    private static readonly string[] TypeWrappers = ["$oid", "$uuid", "$numberInt", "$numberLong", "$date"];

    /// <returns>The rest of the path below a property: empty if the path ends there, and null if it leads elsewhere.</returns>
    internal static string? Enter(string path, string name)
    {
        if (path == name)
        {
            return "";
        }

        var isBelow = path.Length > name.Length + 1 && path[name.Length] == '.' && path.StartsWith(name, StringComparison.Ordinal);
        return isBelow ? path[(name.Length + 1)..] : null;
    }

    /// <returns>Null if the record has no value at the path.</returns>
    internal static JsonElement? Find(JsonElement record, string path)
    {
        if (record.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        if (record.TryGetProperty(path, out var direct))
        {
            return direct;
        }

        return record.EnumerateObject()
            .Select(property => Enter(path, property.Name) is { } rest ? Find(property.Value, rest) : null)
            .FirstOrDefault(found => found is not null);
    }

    /// <summary>Returns the scalar in a value such as <c>{"$oid":"65b9..."}</c>, and any other value unchanged.</summary>
    internal static JsonElement Unwrap(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() != 1)
        {
            return value;
        }

        var only = value.EnumerateObject().First();
        return TypeWrappers.Contains(only.Name) ? Unwrap(only.Value) : value;
    }
}
