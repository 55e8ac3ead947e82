using DaprDynamo.StateStore.Protocol;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>Explains why a query fails. A sidecar sends queries to a pluggable component whatever features it has reported.</summary>
internal sealed class QueryService : QueriableStateStore.QueriableStateStoreBase
{
    public override Task<Empty> Query(Empty request, ServerCallContext context) => throw new RpcException(new(
        StatusCode.Unimplemented, "DaprDynamo has no queries. Read values by key, or list keys by prefix through its HTTP API."));
}
