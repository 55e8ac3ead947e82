using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Source-generated serialization of the key API's requests and responses. Unknown properties are ignored, and absent ones are null.
/// Prefer the instance <see cref="ApiJson.Context"/>, which does not escape non-ASCII characters.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    MaxDepth = KeyApi.MaxAnswerDepth)]
[JsonSerializable(typeof(KeyCreateRequest))]
[JsonSerializable(typeof(KeyPutRequest))]
[JsonSerializable(typeof(KeySiblingsRequest))]
[JsonSerializable(typeof(KeyBatchRequest))]
[JsonSerializable(typeof(KeyStateResponse))]
[JsonSerializable(typeof(KeyWriteResponse))]
[JsonSerializable(typeof(KeyPatchResponse))]
[JsonSerializable(typeof(KeyNamePageResponse))]
[JsonSerializable(typeof(KeyEntryPageResponse))]
[JsonSerializable(typeof(PrefixDeleteResponse))]
[JsonSerializable(typeof(KeyBatchResponse))]
[JsonSerializable(typeof(ProblemResponse))]
[JsonSerializable(typeof(KeyChangeEventData))]
[JsonSerializable(typeof(PositionEventData))]
[JsonSerializable(typeof(GapEventData))]
[JsonSerializable(typeof(NodesResponse))]
[JsonSerializable(typeof(BackupChangesResponse))]
public sealed partial class KeyApiJsonContext : JsonSerializerContext;
