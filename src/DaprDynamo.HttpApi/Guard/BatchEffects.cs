using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>A write or TTL renewal that one operation of a batch requests.</summary>
/// <param name="Effect">A renewal or a write.</param>
/// <param name="Verb"><c>renew</c>, <c>create</c>, <c>put</c>, <c>patch</c> or <c>delete</c>.</param>
public sealed record BatchChange(RequestEffect Effect, string Verb, string Key);

/// <summary>
/// Classifies the body of a batch as a read, a TTL renewal or a write. Any operation that is not recognized as a get or a check counts as a
/// write, because a newer node may understand it.
/// </summary>
/// <param name="Effect">The greatest effect of any operation.</param>
/// <param name="Changes">The recognized renewals and writes, in the order of the operations.</param>
public sealed record BatchEffects(RequestEffect Effect, IReadOnlyList<BatchChange> Changes)
{
    private const string OperationsPropertyName = "operations";
    private const string GetVerbName = "get";
    private const string CheckVerbName = "check";

    private static readonly BatchEffects Invalid = new(RequestEffect.Write, []);
    private static readonly string[] WriteVerbs = ["create", "put", "patch", "delete"];

    /// <summary>
    /// The properties that a get in a batch may have and still count as a pure read. The list is deliberately not derived from
    /// <see cref="KeyApiOptions"/>, so that a new option requires write permission until it is added here.
    /// </summary>
    private static readonly string[] PureReadPropertyNames =
    [
        GetVerbName, KeyApiOptions.Value, KeyApi.ClockParameter, KeyApiOptions.IfMatch, KeyApiOptions.IfNoneMatch,
        KeyApi.OverwriteParameter,
        KeyApi.ConsistencyParameter, KeyApi.QuorumParameter, KeyApi.IdempotencyKeyProperty, KeyApiOptions.TraceId,
    ];

    /// <summary>The number of operations if the batch is a transaction; otherwise 0.</summary>
    public int TransactionSize { get; init; }

    /// <summary>How much longer than an ordinary request a node may take.</summary>
    public TimeSpan ExtraTimeout => TimeSpan.FromMilliseconds(KeyApi.TransactionTimeoutMsPerOperation * TransactionSize);

    /// <summary>
    /// Classifies the body of a batch. An invalid body, which nodes reject as a whole, counts as a write with an empty list of changes.
    /// </summary>
    public static BatchEffects Of(ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = Parse(body);
            var properties = document.RootElement.EnumerateObject()
                .Where(static property => !property.NameEquals(KeyApiOptions.Atomic)).ToList();
            var isAtomic = document.RootElement.TryGetProperty(KeyApiOptions.Atomic, out var flag) && flag.ValueKind == JsonValueKind.True;
            var maxCount = isAtomic ? KeyApi.MaxTransactionOperations : KeyApi.MaxBatchOperations;
            if (properties is not [{ Name: OperationsPropertyName, Value: var operations }]
                || operations.GetArrayLength() == 0
                || operations.GetArrayLength() > maxCount)
            {
                return Invalid;
            }

            return new(operations.EnumerateArray().Max(EffectOf), [.. operations.EnumerateArray().SelectMany(ChangesOf)])
            {
                TransactionSize = isAtomic ? operations.GetArrayLength() : 0,
            };
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return Invalid;
        }
    }

    /// <summary>Returns the body in UTF-8, without the <c>ttl</c> of any operation. Other properties keep their original text.</summary>
    /// <param name="body">A body whose effect is <see cref="RequestEffect.Renew"/>.</param>
    public static byte[] WithoutTimeToLive(ReadOnlyMemory<byte> body)
    {
        using var document = Parse(body);
        var properties = document.RootElement.EnumerateObject().Select(static property => property.NameEquals(OperationsPropertyName)
            ? $"\"{OperationsPropertyName}\":[{string.Join(',', property.Value.EnumerateArray().Select(TextWithoutTimeToLive))}]"
            : property.ToString());
        return Encoding.UTF8.GetBytes($"{{{string.Join(',', properties)}}}");
    }

    /// <summary>Decodes the body exactly as a node does, so that both see the same operations.</summary>
    private static JsonDocument Parse(ReadOnlyMemory<byte> body) => JsonDocument.Parse(JsonInput.ToUtf8(body), ApiJson.DocumentOptions);

    private static string TextWithoutTimeToLive(JsonElement operation) =>
        $"{{{string.Join(',', operation.EnumerateObject().Where(static property => !property.NameEquals(KeyApi.TimeToLiveParameter)))}}}";

    private static RequestEffect EffectOf(JsonElement operation) => operation.ValueKind switch
    {
        JsonValueKind.Object when operation.TryGetProperty(GetVerbName, out _) => operation.EnumerateObject().Max(EffectOfProperty),
        JsonValueKind.Object when operation.TryGetProperty(CheckVerbName, out _) && operation.EnumerateObject().All(IsPartOfCheck) =>
            RequestEffect.Read,
        _ => RequestEffect.Write,
    };

    private static bool IsPartOfCheck(JsonProperty property) =>
        property.Name is CheckVerbName or KeyApiOptions.IfMatch or KeyApiOptions.IfNoneMatch;

    /// <summary>
    /// Classifies one JSON property of a <c>get</c> operation in a batch: <c>ttl</c> makes it a TTL renewal, and an unrecognized property
    /// makes it a write. A property whose value is null counts as a read, because nodes of every release ignore or reject it.
    /// </summary>
    private static RequestEffect EffectOfProperty(JsonProperty property) => property switch
    {
        { Value.ValueKind: JsonValueKind.Null } => RequestEffect.Read,
        { Name: KeyApi.TimeToLiveParameter } => RequestEffect.Renew,
        _ => PureReadPropertyNames.Contains(property.Name) ? RequestEffect.Read : RequestEffect.Write,
    };

    private static IEnumerable<BatchChange> ChangesOf(JsonElement operation) => EffectOf(operation) switch
    {
        RequestEffect.Renew => [new(RequestEffect.Renew, "renew", operation.GetProperty(GetVerbName).ToString())],
        RequestEffect.Write when operation.ValueKind == JsonValueKind.Object =>
            WriteVerbs.Where(verb => operation.TryGetProperty(verb, out _))
                .Select(verb => new BatchChange(RequestEffect.Write, verb, operation.GetProperty(verb).ToString())),
        _ => [],
    };
}
