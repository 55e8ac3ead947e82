namespace DaprDynamo.Contracts.Telemetry;

/// <summary>The names of key operations, as used in <see cref="RequestEvent.Verb"/>.</summary>
public static class RequestVerbs
{
    /// <summary>The verb of a read.</summary>
    public const string Get = "get";

    private static readonly OrderedDictionary<string, string> VerbsByHttpMethod = new(StringComparer.OrdinalIgnoreCase)
    {
        ["GET"] = Get,
        ["POST"] = "create",
        ["PUT"] = "put",
        ["DELETE"] = "delete",
        ["PATCH"] = "patch",
    };

    /// <summary>All verbs, in display order.</summary>
    public static IReadOnlyList<string> All { get; } = [.. VerbsByHttpMethod.Values];

    /// <summary>
    /// Converts an HTTP method to the name of its key operation, such as <c>POST</c> to <c>create</c>. An unrecognized method is returned
    /// unchanged.
    /// </summary>
    public static string OfMethod(string method) => VerbsByHttpMethod.GetValueOrDefault(method, method);
}
