using System.Text.Json.Serialization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Transport.Carriers;

namespace DaprDynamo.Node;

/// <summary>The types that a node's endpoints return, apart from the key API's, and those of their parameters.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ChangeResponse))]
[JsonSerializable(typeof(DiagnosticsResponse))]
[JsonSerializable(typeof(IndexesResponse))]
[JsonSerializable(typeof(KeysResponse))]
[JsonSerializable(typeof(LostRecordsResponse))]
[JsonSerializable(typeof(MembersResponse))]
[JsonSerializable(typeof(OkToStopResponse))]
[JsonSerializable(typeof(PlanResponse))]
[JsonSerializable(typeof(ProblemsResponse))]
[JsonSerializable(typeof(ReplicaResponse))]
[JsonSerializable(typeof(RightsResponse))]
[JsonSerializable(typeof(RingResponse))]
[JsonSerializable(typeof(StatsResponse))]
[JsonSerializable(typeof(TokensResponse))]
[JsonSerializable(typeof(TelemetryResponse))]
[JsonSerializable(typeof(PeerPort))]
[JsonSerializable(typeof(PeerTransport.DaprAppConfiguration))]
[JsonSerializable(typeof(int?))]
[JsonSerializable(typeof(long?))]
internal sealed partial class NodeJson : JsonSerializerContext;
