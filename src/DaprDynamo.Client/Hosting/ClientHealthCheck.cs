using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Client.Hosting;

/// <summary>Checks that the application can use the store, by reading a key with the application's own client.</summary>
internal sealed class ClientHealthCheck(DaprDynamoClient client) : IHealthCheck
{
    // The key that the health check reads. It need not exist: reading a missing key needs the same quorum as any other read.
    private const string Key = "health";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.ReadablePrefix.UseAsync(prefix => client.GetAsync<JsonElement>(prefix + Key, cancellationToken: cancellationToken))
                .ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (DaprDynamoException denied) when (denied.ProblemType == ProblemTypes.MissingRight)
        {
            // The node has named no readable prefix, so the client may read nothing.
            return HealthCheckResult.Healthy($"A node accepts the token. To check the quorum too, let this client read the key '{Key}'.");
        }
        catch (DaprDynamoException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
