using System.Globalization;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Aspire.Hosting;

/// <summary>Sets the environment variables of the nodes, the portal and the state store.</summary>
internal static class ProcessSettings
{
    internal static async Task ApplyToNodeAsync(DaprDynamoResource cluster, EnvironmentCallbackContext context)
    {
        var node = (ExecutableResource)context.Resource;
        var id = DaprDynamoResource.IdOf(node);
        var variables = context.EnvironmentVariables;
        AddCommonVariables(node, variables);
        variables["Dynamo__NodeId"] = id;
        variables["Dynamo__ClusterName"] = cluster.Name.ToLowerInvariant();
        // Let the node pick any free port for node-to-node traffic. The port need not be fixed, because peers ask the node for it over HTTP
        // before they connect.
        variables["Dynamo__PeerPort"] = "0";
        variables["Dynamo__Storage"] = cluster.Folder is null ? "Memory" : "Sqlite";
        if (cluster.Folder is { } folder)
        {
            variables["Dynamo__DataDirectory"] = folder.NodeDirectory(id);
        }

        // Trace only requests that belong to an application's trace. The portal's polling would otherwise flood the dashboard.
        variables["OTEL_TRACES_SAMPLER"] = "parentbased_always_off";

        AddNodeList(cluster, "Dynamo__Seeds", variables);
        AddAuthTokenVariables(cluster, "Dynamo", variables);
        cluster.Clients.ForEach(client => AddClient(client, variables));
        foreach (var given in cluster.Annotations.OfType<EnvironmentCallbackAnnotation>())
        {
            await given.Callback(context);
        }
    }

    internal static void ApplyToPortal(DaprDynamoResource cluster, EnvironmentCallbackContext context)
    {
        var variables = context.EnvironmentVariables;
        AddCommonVariables((ExecutableResource)context.Resource, variables);
        variables["Portal__DataDirectory"] = cluster.Folder is { } folder
            ? folder.PortalDirectory
            : context.ExecutionContext.Services.GetRequiredService<TemporaryFolder>().PathOf(cluster.Name);
        // Stop the portal from remembering node addresses between runs, because each run passes it the current addresses of all nodes.
        variables["Portal__RememberNodes"] = "false";
        AddNodeList(cluster, "Portal__Nodes", variables);
        AddAuthTokenVariables(cluster, "Portal", variables);
        if (cluster.PortalToken is { } token)
        {
            variables["Portal__Token"] = token;
        }
    }

    internal static void ApplyToStateStore(DaprDynamoStateStoreResource stateStore, EnvironmentCallbackContext context)
    {
        AddRuntimeVariables(context.EnvironmentVariables);
        context.EnvironmentVariables["StateStore__SocketsFolder"] = stateStore.SocketsFolder;
    }

    private static void AddCommonVariables(ExecutableResource process, Dictionary<string, object> variables)
    {
        AddRuntimeVariables(variables);
        var port = DaprDynamoResource.AddressOf(process).Property(EndpointProperty.TargetPort);
        variables["ASPNETCORE_URLS"] = ReferenceExpression.Create($"http://localhost:{port}");
    }

    private static void AddRuntimeVariables(Dictionary<string, object> variables)
    {
        // Allow the binaries to run on a newer major version of .NET than the one that they target.
        variables["DOTNET_ROLL_FORWARD"] = "Major";
        // Makes the dashboard show formatted log messages instead of their templates.
        variables["Logging__OpenTelemetry__IncludeFormattedMessage"] = "true";
    }

    private static void AddNodeList(DaprDynamoResource cluster, string settingName, Dictionary<string, object> variables) => AddList(
        settingName,
        cluster.Nodes.Select(node => ReferenceExpression.Create($"{DaprDynamoResource.IdOf(node)}={DaprDynamoResource.AddressOf(node)}")),
        variables);

    private static void AddClient(DaprDynamoClientResource client, Dictionary<string, object> variables)
    {
        var section = $"Dynamo__Clients__{client.Name}";
        AddList($"{section}__Tokens", [client.Secret], variables);
        AddList($"{section}__Read", client.ReadPrefixes, variables);
        AddList($"{section}__Write", client.WritePrefixes, variables);
    }

    private static void AddList(string settingName, IEnumerable<object> values, Dictionary<string, object> variables)
    {
        foreach (var (index, value) in values.Index())
        {
            variables[string.Create(CultureInfo.InvariantCulture, $"{settingName}__{index}")] = value;
        }
    }

    private static void AddAuthTokenVariables(DaprDynamoResource cluster, string section, Dictionary<string, object> variables)
    {
        // Set missing tokens to empty, so that the processes do not inherit another cluster's tokens from the developer's environment.
        variables[$"{section}__ApiToken"] = cluster.ApiToken is { } apiToken ? apiToken : "";
        variables[$"{section}__ClusterToken"] = cluster.ClusterToken is { } clusterToken ? clusterToken : "";
        variables[$"{section}__SecretsPath"] = cluster.SecretsPath;
    }
}
