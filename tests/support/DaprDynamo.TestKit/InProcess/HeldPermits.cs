using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>Overloads a node without any load.</summary>
public static class HeldPermits
{
    /// <summary>Takes all permits for small requests that a client can get, until the node is disposed.</summary>
    /// <param name="client">The named client; null for a caller without a name.</param>
    public static async Task HoldAllPermitsAsync(this TestNode node, string? client = null)
    {
        var admission = node.Host.Services.GetRequiredService<AdmissionControl>();
        var context = new DefaultHttpContext();
        context.Features.Set(client is null ? null : new NamedClient(client));
        for (var number = 0; !admission.IsFullFor(context); number++)
        {
            var read = new ReadKey(Key.FromText($"held/{number}"), Quorum: null);
            await admission.EnterAsync(context, Demand.Of(read), admission.NewDeadline());
        }
    }
}
