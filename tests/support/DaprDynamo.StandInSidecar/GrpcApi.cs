using DaprDynamo.StandInSidecar.Protocol;
using Grpc.Core;

namespace DaprDynamo.StandInSidecar;

/// <summary>Implements the parts of Dapr's gRPC API that nodes call: the sidecar's metadata, and bulk reads of secrets.</summary>
internal sealed class GrpcApi(SidecarOptions options) : Protocol.Dapr.DaprBase
{
    public override Task<GetMetadataResponse> GetMetadata(GetMetadataRequest request, ServerCallContext context)
    {
        CheckToken(options, context);
        return Task.FromResult(new GetMetadataResponse { Id = options.AppId });
    }

    public override Task<GetBulkSecretResponse> GetBulkSecret(GetBulkSecretRequest request, ServerCallContext context)
    {
        CheckToken(options, context);
        var secrets = options.Secrets.Of(request.StoreName)
            ?? throw new RpcException(new Status(StatusCode.InvalidArgument, $"failed finding secret store with key {request.StoreName}"));
        var response = new GetBulkSecretResponse();
        foreach (var (name, value) in secrets)
        {
            response.Data[name] = new SecretResponse { Secrets = { [name] = value } };
        }

        return Task.FromResult(response);
    }

    internal static void CheckToken(SidecarOptions options, ServerCallContext context)
    {
        if (options.ApiToken is { } token && context.RequestHeaders.GetValue(Sidecar.TokenHeader) != token)
        {
            throw new RpcException(new Status(StatusCode.Unauthenticated, "authentication error: api token mismatch"));
        }
    }
}
