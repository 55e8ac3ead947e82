using System.Text.Json;
using Aspire.Hosting.ApplicationModel;

namespace DaprDynamo.Aspire.Hosting;

/// <summary>Writes a state store's component file. The user cannot keep one, because the nodes' ports change between runs.</summary>
internal static class StateStoreComponent
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    internal static async Task WriteAsync(
        DaprDynamoStateStoreResource stateStore, DaprDynamoResource cluster, CancellationToken cancellationToken)
    {
        // The state store does not start on Windows, so the file would only expose the token.
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var addresses = cluster.Nodes.Select<ExecutableResource, IValueProvider>(DaprDynamoResource.AddressOf);
        var nodes = await Task.WhenAll(addresses.Select(address => address.GetValueAsync(cancellationToken).AsTask()));
        var token = cluster.ApiToken is { } parameter ? await parameter.GetValueAsync(cancellationToken) : null;

        // A JSON string is also a YAML string.
        var text = $$"""
            apiVersion: dapr.io/v1alpha1
            kind: Component
            metadata:
              name: {{JsonSerializer.Serialize(stateStore.Name)}}
            spec:
              type: state.daprdynamo
              version: v1
              metadata:
                - {name: nodes, value: {{JsonSerializer.Serialize(string.Join(',', nodes))}}}
                - {name: apiToken, value: {{JsonSerializer.Serialize(token ?? "")}}}
                - {name: actorStateStore, value: "true"}
                - {name: workflowLayout, value: {{(stateStore.PacksWorkflows ? "packed" : "unpacked")}}}

            """;
        Directory.CreateDirectory(stateStore.ResourcesPath, OwnerOnly);
        await File.WriteAllTextAsync(Path.Combine(stateStore.ResourcesPath, $"{stateStore.Name}.yaml"), text, cancellationToken);
    }
}
