namespace DaprDynamo.HttpApi.Guard;

/// <summary>The values of <see cref="RequestDescription.Operation"/>. They form a fixed set, and never contain a client's input.</summary>
public static class KeyOperationNames
{
    /// <summary>A quorum read of one key.</summary>
    public const string Get = "get";

    /// <summary>A linearizable read of one key.</summary>
    public const string StrongGet = "strongGet";

    /// <summary>A read that waits for one key to change.</summary>
    public const string LongPoll = "longPoll";

    /// <summary>An unconditional <c>POST</c> of one key.</summary>
    public const string Create = "create";

    /// <summary>An unconditional <c>PUT</c> of one key.</summary>
    public const string Put = "put";

    /// <summary>An unconditional <c>DELETE</c> of one key.</summary>
    public const string Delete = "delete";

    /// <summary>A write or delete with <c>If-Match</c> or <c>If-None-Match</c>.</summary>
    public const string ConditionalWrite = "conditionalWrite";

    /// <summary>A write that replaces all values of a key.</summary>
    public const string Overwrite = "overwrite";

    /// <summary>A <c>PATCH</c> of one key, with or without a condition.</summary>
    public const string Patch = "patch";

    /// <summary>One page of a listing.</summary>
    public const string List = "list";

    /// <summary>A stream of changes.</summary>
    public const string Watch = "watch";

    /// <summary>A delete by prefix.</summary>
    public const string DeletePrefix = "deletePrefix";

    /// <summary>A batch as a whole.</summary>
    public const string Batch = "batch";

    /// <summary>An atomic batch. Only its body identifies it, so descriptions and the nodes' reports call it <see cref="Batch"/>.</summary>
    public const string Transaction = "transaction";

    /// <summary>A request with an HTTP method that the key API does not support.</summary>
    public const string Other = "other";
}
