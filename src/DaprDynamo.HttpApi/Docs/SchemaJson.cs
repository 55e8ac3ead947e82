using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>The types of <see cref="KeyApiSchemas"/> that <see cref="KeyApiJsonContext"/> lacks, because no program sends them.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(KeyPageResponse<string>))]
internal sealed partial class SchemaJson : JsonSerializerContext;
