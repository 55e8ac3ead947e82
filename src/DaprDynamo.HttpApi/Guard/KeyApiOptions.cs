using System.Collections.Frozen;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Net.Http.Headers;
using static DaprDynamo.HttpApi.Guard.KeyEndpoint;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Declares which endpoints of the key API take each option, and where. Nodes reject every other query parameter and property, and the
/// parameters in the OpenAPI document are generated from this table.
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

    /// <summary>The name of the JSON property that holds a JSON Patch.</summary>
    public const string JsonPatch = "jsonPatch";

    /// <summary>The name of the JSON property that holds a merge patch.</summary>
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
        new(KeyApi.EncodingParameter) { EndpointsAcceptingInQuery = SingleKey, SharesNameWithUnrelatedHeader = true },
        new(KeyApi.ConsistencyParameter)
        {
            EndpointsAcceptingInQuery = Get | List | DeletePrefix | Batch, EndpointsAcceptingInJson = BatchGet,
        },
        new(KeyApi.OverwriteParameter) { EndpointsAcceptingInQuery = Put | Batch, EndpointsAcceptingInJson = BatchPut, IsFlag = true },
        new(KeyApi.TimeToLiveParameter)
        {
            EndpointsAcceptingInQuery = Get | Create | Put | Patch | Batch,
            EndpointsAcceptingInJson = BatchGet | BatchCreate | BatchPut | BatchPatch,
            Synonyms = ["expiresAt", "expiresIn"],
        },
        new(KeyApi.WaitParameter) { EndpointsAcceptingInQuery = Get },

        // A clock protects the values that its reader has not seen. A create honors any clock, because it replaces no value.
        new(KeyApi.ClockParameter)
        {
            EndpointsAcceptingInQuery = Delete, EndpointsAcceptingInJson = Create | Put | BatchCreate | BatchPut | BatchDelete,
        },
        new(IfMatch)
        {
            HeaderName = HeaderNames.IfMatch, EndpointsAcceptingInHeader = Get | Put | Patch | Delete,
            EndpointsAcceptingInJson = BatchGet | BatchPut | BatchPatch | BatchDelete | BatchCheck,
            Synonyms = ["etag", HeaderNames.IfUnmodifiedSince],
        },

        // Lists and watches have no ETag, so none matches.
        new(IfNoneMatch)
        {
            HeaderName = HeaderNames.IfNoneMatch, EndpointsAcceptingInHeader = SingleKey,
            EndpointsAcceptingInJson = BatchOperation | BatchCheck, EndpointsSatisfyingHeader = List | Watch,
        },
        new(KeyApi.IdempotencyKeyProperty)
        {
            HeaderName = KeyApi.IdempotencyKeyHeader,
            EndpointsAcceptingInHeader = Create | Put | Patch | Delete | Batch,
            EndpointsAcceptingInJson = BatchCreate | BatchPut | BatchPatch | BatchDelete,
            EndpointsSatisfyingHeader = Get | List | Watch | DeletePrefix,
        },
        new(KeyApi.PrefixParameter) { EndpointsAcceptingInQuery = List | Watch | DeletePrefix },
        new(KeyApi.AfterParameter) { EndpointsAcceptingInQuery = List | DeletePrefix },
        new(KeyApi.LimitParameter) { EndpointsAcceptingInQuery = List },
        new(KeyApi.ValuesParameter) { EndpointsAcceptingInQuery = List, IsFlag = true },
        ListOption(KeyApi.EntriesParameter) with { IsFlag = true },
        new(KeyApi.FromParameter)
        {
            HeaderName = KeyApi.LastEventIdHeader,
            EndpointsAcceptingInQuery = Watch,
            EndpointsAcceptingInHeader = Watch,
            SharesNameWithUnrelatedHeader = true,
        },
        new(KeyApi.DryRunParameter) { EndpointsAcceptingInQuery = DeletePrefix, IsFlag = true },
        new(KeyApi.AllReplicasParameter) { EndpointsAcceptingInQuery = List, IsFlag = true },
        new(Atomic) { EndpointsAcceptingInJson = Batch, IsFlag = true },
        ListOption(KeyApi.DelimiterParameter),
        new(KeyApi.NotAfterHeader) { HeaderName = KeyApi.NotAfterHeader, EndpointsAcceptingInHeader = SingleKey | DeletePrefix | Batch },
        ListOption(KeyApi.SizesParameter) with { IsFlag = true },
        new(JsonPatch) { EndpointsAcceptingInJson = Patch | BatchPatch },
        new(MergePatch) { EndpointsAcceptingInJson = Patch | BatchPatch },
        new(PatchApi.CreateParameter) { EndpointsAcceptingInQuery = Patch, IsFlag = true },
        new(CreateIfMissing) { EndpointsAcceptingInJson = BatchPatch, IsFlag = true },
        new(PatchApi.InitialTimeToLiveParameter) { EndpointsAcceptingInQuery = Patch, EndpointsAcceptingInJson = BatchPatch },
        ListOption(KeyApi.StartParameter) with { EndpointsAcceptingInQuery = List | DeletePrefix },
        ListOption(KeyApi.EndParameter) with { EndpointsAcceptingInQuery = List | DeletePrefix },
        ListOption(KeyApi.ReverseParameter) with { IsFlag = true },
        ListOption(KeyApi.ChangesFromParameter),
        ListOption(KeyApi.FilterParameter),
        ListOption(KeyApi.CountParameter) with { IsFlag = true },
        new(TraceId) { EndpointsAcceptingInJson = BatchOperation, SharesNameWithUnrelatedHeader = true },
        new(ReturnValue) { EndpointsAcceptingInJson = BatchPatch, SharesNameWithUnrelatedHeader = true, IsFlag = true },
    ];

    // Declared after All, because static initializers run in the order of the source.
    private static readonly FrozenDictionary<string, KeyApiOption>.AlternateLookup<ReadOnlySpan<char>> OptionsBySpelling = All
        .SelectMany(SpellingsOf, static (option, spelling) => KeyValuePair.Create(spelling, option))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase)
        .GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Finds the option that a caller meant. It ignores case, and knows synonyms, and spellings like <c>dry_run</c>.</summary>
    /// <returns>Null if the name is not that of an option.</returns>
    public static KeyApiOption? Find(ReadOnlySpan<char> name) => OptionsBySpelling.TryGetValue(name, out var option) ? option : null;

    private static KeyApiOption ListOption(string name) =>
        new(name) { EndpointsAcceptingInQuery = List, SharesNameWithUnrelatedHeader = true };

    private static IEnumerable<string> SpellingsOf(KeyApiOption option) => option.Synonyms.Append(option.Name)
        .SelectMany(static name =>
            (string[])[name, JsonNamingPolicy.SnakeCaseLower.ConvertName(name), JsonNamingPolicy.KebabCaseLower.ConvertName(name)])
        .Append(option.NameIn(OptionLocation.Header))
        .Distinct(StringComparer.OrdinalIgnoreCase);
}
