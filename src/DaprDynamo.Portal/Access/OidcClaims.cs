using System.Text.Json;

namespace DaprDynamo.Portal.Access;

/// <summary>The claims about a user in one JSON object from the provider: an ID token's payload, or a UserInfo response.</summary>
internal sealed class OidcClaims(JsonElement root)
{
    /// <summary>The paths of all claims, without their values.</summary>
    internal IEnumerable<string> Paths => PathsIn(root);

    /// <summary>Returns a claim's value, or the elements of its array; nothing if the claim is absent.</summary>
    /// <param name="path">A claim's name, or the names of nested claims joined by dots. A name may itself contain dots.</param>
    internal IReadOnlyList<string> ValuesOf(string path) =>
    [
        .. Find(root, path).Take(1)
            .SelectMany(claim => claim.ValueKind == JsonValueKind.Array ? claim.EnumerateArray().ToArray() : [claim])
            .Where(value => value.ValueKind != JsonValueKind.Null)
            .Select(value => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText()),
    ];

    /// <summary>Returns the claims that a path can mean. One that has the whole path as its name comes first.</summary>
    private static IEnumerable<JsonElement> Find(JsonElement parent, string path)
    {
        if (parent.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        var nested = parent.EnumerateObject()
            .Where(claim => path.StartsWith(claim.Name + '.', StringComparison.Ordinal))
            .SelectMany(claim => Find(claim.Value, path[(claim.Name.Length + 1)..]));
        return parent.TryGetProperty(path, out var exact) ? nested.Prepend(exact) : nested;
    }

    private static IEnumerable<string> PathsIn(JsonElement parent) => parent.ValueKind == JsonValueKind.Object
        ? parent.EnumerateObject()
            .SelectMany(claim => PathsIn(claim.Value).Select(path => $"{claim.Name}.{path}").DefaultIfEmpty(claim.Name))
        : [];
}
