namespace DaprDynamo.Portal.Components.Pages.Api;

/// <summary>Generates the steps that make a Dapr application store its state in this cluster. They never contain a token.</summary>
internal static class StateStoreSnippets
{
    // The component discovers the other nodes. These only have to include one that is running.
    private const int MaxListedNodes = 3;

    private const string TokenEntries = $$"""

            - name: apiToken
              secretKeyRef: {name: {{ApiSnippets.TokenVariable}}}
        auth:
          secretStore: environment
        ---
        apiVersion: dapr.io/v1alpha1
        kind: Component
        metadata:
          name: environment
        spec:
          type: secretstores.local.env
          version: v1
        """;

    /// <param name="addresses">The URLs of the nodes, or of the portal.</param>
    /// <param name="requiresToken">Whether requests to these URLs require a token.</param>
    internal static IReadOnlyList<ApiSnippet> Create(IEnumerable<Uri> addresses, bool requiresToken) =>
    [
        new("Save as resources/statestore.yaml", $"""
            apiVersion: dapr.io/v1alpha1
            kind: Component
            metadata:
              name: statestore
            spec:
              type: state.daprdynamo
              version: v1
              metadata:
                - name: nodes
                  value: {string.Join(',', addresses.Take(MaxListedNodes).Select(static address => address.AbsoluteUri.TrimEnd('/')))}
                - name: actorStateStore
                  value: "true"
                - name: workflowLayout
                  value: packed{(requiresToken ? TokenEntries : "")}
            """),
        new("Start the state store, unless this host runs one", "daprdynamo state-store"),
        new("Then start your application", "dapr run --app-id my-app --resources-path resources -- dotnet run"),
    ];
}
