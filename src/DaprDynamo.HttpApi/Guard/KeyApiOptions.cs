using System.Collections.Frozen;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Net.Http.Headers;
using static DaprDynamo.HttpApi.Guard.KeyEndpoint;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Declares which endpoints of the key API take each option, and where. Nodes reject an option anywhere else, and the parameters in the
/// OpenAPI document are generated from this table.
/// </summary>
public static class KeyApiOptions
{
    /// <summary>The name of the request body's JSON property that holds the value to write.</summary>
    public const string Value = "value";

    /// <summary>The name of the JSON property that a batch operation uses instead of the <c>If-Match</c> header.</summary>
    public const string IfMatch = "ifMatch";

    /// <summary>The name of the JSON property that a batch operation uses instead of the <c>If-None-Match</c> header.</summary>
    public const string IfNoneMatch = "ifNoneMatch";

    /// <summary>The name of the JSON property that makes a batch a transaction.</summary>
    public const string Atomic = "atomic";

    /// <summary>The name of the JSON property that holds a batch operation's JSON Patch.</summary>
    public const string JsonPatch = "jsonPatch";

    /// <summary>The name of the JSON property that holds a batch operation's merge patch.</summary>
    public const string MergePatch = "mergePatch";

    /// <summary>The name of the parameter <c>create</c> in a batch operation, where <c>create</c> is a verb.</summary>
    public const string CreateIfMissing = "createIfMissing";

    /// <summary>The name of the JSON property that puts a batch operation into a trace of its own.</summary>
    public const string TraceId = "traceId";

    /// <summary>The name of the JSON property that makes a patch in a batch return the new value, as a single patch does.</summary>
    public const string ReturnValue = "returnValue";

    /// <summary>All options. Generated clients take their arguments in this order, so add new options at the end.</summary>
    public static IReadOnlyList<KeyApiOption> All { get; } =
    [
        new(Value) { EndpointsAcceptingInJson = Create | Put | BatchCreate | BatchPut },
        new(KeyApi.QuorumParameter)
        {
            EndpointsAcceptingInQuery = SingleKey | List | DeletePrefix | Batch, EndpointsAcceptingInJson = BatchOperation,
        },

        // The encoding describes only the key in the path. Lists and batches have none, and clients add the option to every request.
        new(KeyApi.EncodingParameter)
        {
            EndpointsAcceptingInQuery = SingleKey, EndpointsIgnoringInQuery = List | Batch, SharesNameWithUnrelatedHeader = true,
        },
        new(KeyApi.ConsistencyParameter)
        {
            EndpointsAcceptingInQuery = Get | List | DeletePrefix | Batch, EndpointsAcceptingInJson = BatchGet,
        },
        new(KeyApi.OverwriteParameter) { EndpointsAcceptingInQuery = Put | Batch, EndpointsAcceptingInJson = BatchPut, IsFlag = true },
        new(KeyApi.TimeToLiveParameter)
        {
            EndpointsAcceptingInQuery = Get | Create | Put | Patch | Batch,
            EndpointsAcceptingInJson = BatchGet | BatchCreate | BatchPut | BatchPatch,
        },
        new(KeyApi.WaitParameter) { EndpointsAcceptingInQuery = Get },

        // Reads and creates ignore the vector clock instead of rejecting it, because they replace no values. A client can therefore copy a
        // key by posting the body of a GET response, which includes a clock, to another key.
        new(KeyApi.ClockParameter)
        {
            EndpointsAcceptingInQuery = Delete, EndpointsAcceptingInJson = Put | BatchPut | BatchDelete,
            EndpointsIgnoringInQuery = Get | Create, EndpointsIgnoringInJson = Create | BatchGet | BatchCreate,
        },
        new(IfMatch)
        {
            HeaderName = HeaderNames.IfMatch, EndpointsAcceptingInHeader = Get | Put | Patch | Delete,
            EndpointsAcceptingInJson = BatchGet | BatchPut | BatchPatch | BatchDelete | BatchCheck,
        },

        // Lists and watches ignore If-None-Match instead of rejecting it, because browsers and caches add it to any GET. They have no ETag,
        // so the full response is correct.
        new(IfNoneMatch)
        {
            HeaderName = HeaderNames.IfNoneMatch, EndpointsAcceptingInHeader = SingleKey,
            EndpointsAcceptingInJson = BatchOperation | BatchCheck, EndpointsIgnoringInHeader = List | Watch,
        },

        // Define the idempotency key option. Endpoints that are safe to repeat ignore it instead of rejecting it, because existing clients
        // and retry handlers add that header to any request.
        new(KeyApi.IdempotencyKeyProperty)
        {
            HeaderName = KeyApi.IdempotencyKeyHeader,
            EndpointsAcceptingInHeader = Create | Put | Patch | Delete | Batch,
            EndpointsAcceptingInJson = BatchCreate | BatchPut | BatchPatch | BatchDelete,
            EndpointsIgnoringInHeader = Get | List | Watch | DeletePrefix,
        },

        // The following options apply to listings and watches. A property with the same name in the body of a single-key write is ignored
        // rather than rejected: it has no meaning for one key, so it is probably the caller's own data, and every release has ignored it.
        new(KeyApi.PrefixParameter) { EndpointsAcceptingInQuery = List | Watch | DeletePrefix, EndpointsIgnoringInJson = Create | Put },
        new(KeyApi.AfterParameter) { EndpointsAcceptingInQuery = List | DeletePrefix, EndpointsIgnoringInJson = Create | Put },

        // A read of one key already satisfies any limit, and returns the values.
        new(KeyApi.LimitParameter)
        {
            EndpointsAcceptingInQuery = List, EndpointsIgnoringInQuery = Get, EndpointsIgnoringInJson = Create | Put,
        },
        new(KeyApi.ValuesParameter)
        {
            EndpointsAcceptingInQuery = List, EndpointsIgnoringInQuery = Get, EndpointsIgnoringInJson = Create | Put, IsFlag = true,
        },
        new(KeyApi.FromParameter)
        {
            HeaderName = KeyApi.LastEventIdHeader,
            EndpointsAcceptingInQuery = Watch,
            EndpointsAcceptingInHeader = Watch,
            EndpointsIgnoringInJson = Create | Put,
            SharesNameWithUnrelatedHeader = true,
        },
        new(KeyApi.DryRunParameter) { EndpointsAcceptingInQuery = DeletePrefix, IsFlag = true },
        new(KeyApi.AllReplicasParameter) { EndpointsAcceptingInQuery = List, EndpointsIgnoringInJson = Create | Put, IsFlag = true },
        new(Atomic) { EndpointsAcceptingInJson = Batch, IsFlag = true },
        LaterListOption(KeyApi.DelimiterParameter),

        // The option has no shorter name, because released nodes ignore a property such as 'notAfter', which may be the caller's own data.
        new(KeyApi.NotAfterHeader)
        {
            HeaderName = KeyApi.NotAfterHeader, EndpointsAcceptingInHeader = Get | Create | Put | Patch | Delete | DeletePrefix | Batch,
        },
        ExpiryOfResponses("expiresAt"),
        ExpiryOfResponses("expiresIn"),
        LaterListOption(KeyApi.SizesParameter) with { IsFlag = true },
        PatchOption(JsonPatch) with { EndpointsAcceptingInJson = BatchPatch },
        PatchOption(MergePatch) with { EndpointsAcceptingInJson = BatchPatch },
        PatchOption(PatchApi.CreateParameter) with { EndpointsAcceptingInQuery = Patch, IsFlag = true },
        PatchOption(CreateIfMissing) with { EndpointsAcceptingInJson = BatchPatch, IsFlag = true },
        PatchOption(PatchApi.InitialTimeToLiveParameter) with { EndpointsAcceptingInQuery = Patch, EndpointsAcceptingInJson = BatchPatch },
        RangeBound(KeyApi.StartParameter),
        RangeBound(KeyApi.EndParameter),
        RangeOption(KeyApi.ReverseParameter) with { IsFlag = true },
        RangeOption(KeyApi.ChangesFromParameter),
        PatchOption(TraceId) with { EndpointsAcceptingInJson = BatchOperation, SharesNameWithUnrelatedHeader = true },
        PatchOption(ReturnValue) with { EndpointsAcceptingInJson = BatchPatch, SharesNameWithUnrelatedHeader = true, IsFlag = true },
    ];

    // Declared after All, because static initializers run in the order of the source.
    private static readonly FrozenDictionary<string, KeyApiOption>.AlternateLookup<ReadOnlySpan<char>> OptionsBySpelling = All
        .SelectMany(SpellingsOf, static (option, spelling) => KeyValuePair.Create(spelling, option))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase)
        .GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Finds the option that a caller meant. It ignores case, and knows spellings such as <c>dry_run</c>.</summary>
    /// <returns>Null if the name is not that of an option.</returns>
    public static KeyApiOption? Find(ReadOnlySpan<char> name) => OptionsBySpelling.TryGetValue(name, out var option) ? option : null;

    /// <summary>
    /// Declares a name under which responses report an expiry. A write rejects it, because ignoring it would store a value that never
    /// expires. The body of a single write is an exception, because clients send the body of a response back. Reads and deletes ignore the
    /// name, as every release has, unless they reject all unknown names.
    /// </summary>
    private static KeyApiOption ExpiryOfResponses(string name) => new(name)
    {
        RequestOptionName = KeyApi.TimeToLiveParameter,
        EndpointsIgnoringInQuery = Get | Delete | List,
        EndpointsIgnoringInHeader = Get | Delete | List | Watch | DeletePrefix,
        EndpointsIgnoringInJson = SingleKey | List | Watch | DeletePrefix,
    };

    /// <summary>Declares an option of lists that earlier releases lack. Endpoints that ignored its name must still do so.</summary>
    private static KeyApiOption LaterListOption(string name) => new(name)
    {
        EndpointsAcceptingInQuery = List,
        EndpointsIgnoringInQuery = SingleKey | Batch,
        EndpointsIgnoringInJson = SingleKey | List | Watch | DeletePrefix,
        SharesNameWithUnrelatedHeader = true,
    };

    /// <summary>Declares an option of lists that is newer than patches, which have always rejected unknown names.</summary>
    private static KeyApiOption RangeOption(string name) =>
        LaterListOption(name) with { EndpointsIgnoringInQuery = Get | Create | Put | Delete | Batch };

    /// <summary>Declares a bound. A delete rejects it in the body, because ignoring it would delete the whole prefix.</summary>
    private static KeyApiOption RangeBound(string name) =>
        RangeOption(name) with { EndpointsAcceptingInQuery = List | DeletePrefix, EndpointsIgnoringInJson = SingleKey | List | Watch };

    /// <summary>Declares an option as new as patches, or newer. Endpoints that ignored its name before must still do so.</summary>
    private static KeyApiOption PatchOption(string name) => new(name)
    {
        EndpointsIgnoringInQuery = Get | Create | Put | Delete | List | Batch,
        EndpointsIgnoringInHeader = Get | Create | Put | Delete | List | Watch | DeletePrefix | Batch,
        EndpointsIgnoringInJson = Get | Create | Put | Delete | List | Watch | DeletePrefix,
    };

    private static IEnumerable<string> SpellingsOf(KeyApiOption option)
    {
        var name = option.Name;
        string[] spellings =
        [
            name, option.HeaderName ?? name, JsonNamingPolicy.SnakeCaseLower.ConvertName(name),
            JsonNamingPolicy.KebabCaseLower.ConvertName(name),
        ];
        return spellings.Distinct(StringComparer.OrdinalIgnoreCase);
    }
}
