namespace DaprDynamo.HttpApi.Guard;

/// <summary>The endpoints of the key API. Each verb of a batch counts as an endpoint, because it takes its own options.</summary>
[Flags]
public enum KeyEndpoint
{
    /// <summary>No endpoint.</summary>
    None = 0,

    /// <summary><c>GET /v1/{key}</c>.</summary>
    Get = 1 << 0,

    /// <summary><c>POST /v1/{key}</c>.</summary>
    Create = 1 << 1,

    /// <summary><c>PUT /v1/{key}</c>.</summary>
    Put = 1 << 2,

    /// <summary><c>DELETE /v1/{key}</c>.</summary>
    Delete = 1 << 3,

    /// <summary><c>GET /v1</c>.</summary>
    List = 1 << 4,

    /// <summary><c>GET /v1</c> with <c>Accept: text/event-stream</c>.</summary>
    Watch = 1 << 5,

    /// <summary><c>DELETE /v1</c>.</summary>
    DeletePrefix = 1 << 6,

    /// <summary><c>POST /v1</c>: the batch as a whole.</summary>
    Batch = 1 << 7,

    /// <summary>A <c>get</c> in a batch.</summary>
    BatchGet = 1 << 8,

    /// <summary>A <c>create</c> in a batch.</summary>
    BatchCreate = 1 << 9,

    /// <summary>A <c>put</c> in a batch.</summary>
    BatchPut = 1 << 10,

    /// <summary>A <c>delete</c> in a batch.</summary>
    BatchDelete = 1 << 11,

    /// <summary>A <c>check</c> in a transaction.</summary>
    BatchCheck = 1 << 12,

    /// <summary><c>PATCH /v1/{key}</c>.</summary>
    Patch = 1 << 13,

    /// <summary>A <c>patch</c> in a batch.</summary>
    BatchPatch = 1 << 14,

    /// <summary>All endpoints at <c>/v1/{key}</c>.</summary>
    SingleKey = Get | Create | Put | Patch | Delete,

    /// <summary>All verbs of a batch that is not atomic.</summary>
    BatchOperation = BatchGet | BatchCreate | BatchPut | BatchPatch | BatchDelete,
}
