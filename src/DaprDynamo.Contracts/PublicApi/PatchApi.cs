namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The names and limits of <c>PATCH /v1/{key}</c>.</summary>
public static class PatchApi
{
    /// <summary>The content type of a JSON Patch (RFC 6902), which may also contain <c>increment</c> operations.</summary>
    public const string JsonPatchMediaType = "application/json-patch+json";

    /// <summary>The content type of a JSON Merge Patch (RFC 7396).</summary>
    public const string MergePatchMediaType = "application/merge-patch+json";

    /// <summary>The query parameter that, if <c>true</c>, lets a patch create a missing key.</summary>
    public const string CreateParameter = "create";

    /// <summary>The query parameter with a time to live, written like <c>ttl</c>, that applies only if the patch creates the key.</summary>
    public const string InitialTimeToLiveParameter = "initialTtl";

    /// <summary>The maximum number of operations in a JSON Patch.</summary>
    public const int MaxOperations = 1000;

    /// <summary>The maximum number of increments in a patch, or in a transaction's patches of one key.</summary>
    public const int MaxIncrements = 100;

    /// <summary>The maximum number of digits of each number in an increment, when it is written without an exponent.</summary>
    public const int MaxDigits = 38;
}
