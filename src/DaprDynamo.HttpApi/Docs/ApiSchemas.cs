namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// The names of schemas in the OpenAPI document. Generated clients name their classes after them, so they must not change.
/// </summary>
public static class ApiSchemas
{
    /// <summary>Problem details (RFC 9457).</summary>
    public const string Problem = "Problem";

    /// <summary>A key's values and their clock.</summary>
    public const string Values = "Values";

    /// <summary>The result of a write.</summary>
    public const string WriteResult = "Done";

    /// <summary>The body of a create.</summary>
    public const string CreateRequestBody = "FirstValue";

    /// <summary>The OpenAPI schema name of a put request's body.</summary>
    public const string PutRequestBody = "NextValue";

    /// <summary>The body of a put that sets several siblings.</summary>
    public const string SiblingsRequestBody = "Siblings";

    /// <summary>The body of a JSON Patch.</summary>
    public const string JsonPatch = "JsonPatch";

    /// <summary>The body of a merge patch.</summary>
    public const string MergePatch = "MergePatch";

    /// <summary>The JSON body of a patch, which holds either kind.</summary>
    public const string PatchRequestBody = "PatchRequest";

    /// <summary>The result of a patch.</summary>
    public const string PatchResult = "Patched";

    /// <summary>One page of a list.</summary>
    public const string KeyPage = "KeyPage";

    /// <summary>A key with its values, in a list.</summary>
    public const string KeyEntry = "KeyEntry";

    /// <summary>The OpenAPI schema name of the response to a delete by prefix.</summary>
    public const string KeyCount = "KeyCount";

    /// <summary>The body of a batch request.</summary>
    public const string Batch = "Batch";

    /// <summary>The results of a batch.</summary>
    public const string BatchResults = "BatchResults";

    /// <summary>The OpenAPI schema name of one server-sent event of a watch.</summary>
    public const string WatchEvent = "WatchEvent";

    /// <summary>The health of a host and the results of its checks.</summary>
    public const string Health = "Health";
}
