using System.Globalization;
using System.Text;
using System.Text.Json;
using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Generates sample code for keys that Dapr manages. It uses Dapr's own APIs, because an unconditional write through the key API can create
/// siblings, of which a Dapr application sees only one.
/// </summary>
internal static class DaprSnippets
{
    private const string Sidecar = "http://localhost:3500/v1.0";

    /// <summary>Generates the snippets for a key; null if the key does not have one of Dapr's forms.</summary>
    internal static IReadOnlyList<KeySnippet>? Of(string key) => DaprKey.Parse(key) switch
    {
        ApplicationKey(var app, var name) =>
            [new("curl", StateCurl(app, name)), new("C#", StateCSharp(name)), new("Python", StatePython(name))],
        WorkflowKey workflow => [new("curl", WorkflowCurl(workflow.AppId, workflow.Instance.InstanceId))],
        ActorKey(var app, var type, var id, var name) => [new("curl", ActorCurl(app, type, id, name)), new("C#", ActorCSharp(name))],
        null => null,
    };

    private static string StateCurl(string app, string name)
    {
        // A sidecar decodes and normalizes paths, so most names are safe only in a body.
        var read = KeySnippets.SurvivesSidecarPath(name)
            ? $"curl -i '{Sidecar}/state/statestore/{name}'"
            : $$"""
                curl '{{Sidecar}}/state/statestore/bulk' \
                  -H 'Content-Type: application/json' \
                  -d '{"keys": [{{ShellSafeJsonOf(name)}}]}'
                """;
        return $$"""
            # Read the value and its ETag at the sidecar of the app {{LiteralOf(app)}}. "statestore" is the component's name.
            {{read}}

            # Send that ETag to replace the value that you read.
            curl '{{Sidecar}}/state/statestore' \
              -H 'Content-Type: application/json' \
              -d '[{"key": {{ShellSafeJsonOf(name)}}, "value": {"any": "JSON"}, "etag": "ETAG FROM THE READ"}]'
            """;
    }

    private static string StateCSharp(string name) => $$"""
        // The package Dapr.Client; "dapr" is an injected DaprClient, and "statestore" is the component's name.
        var (value, etag) = await dapr.GetStateAndETagAsync<JsonElement>("statestore", {{LiteralOf(name)}});

        // The result is false if another client has written the key since the read.
        var options = new StateOptions { Concurrency = ConcurrencyMode.FirstWrite };
        var isSaved = await dapr.TrySaveStateAsync("statestore", {{LiteralOf(name)}}, Change(value), etag, options);
        """;

    private static string StatePython(string name) => $$"""
        from dapr.clients import DaprClient

        # "statestore" is the component's name. Saving fails if another client has written the key since the read.
        with DaprClient() as dapr:
            state = dapr.get_state("statestore", {{LiteralOf(name)}})
            dapr.save_state("statestore", {{LiteralOf(name)}}, '{"any": "JSON"}', etag=state.etag)
        """;

    private static string WorkflowCurl(string app, string id) => $"""
        # Dapr's workflow engine owns this key. Read the workflow's status at the sidecar of the app {LiteralOf(app)}.
        curl '{Sidecar}/workflows/dapr/{Uri.EscapeDataString(id)}'
        """;

    private static string ActorCurl(string app, string type, string id, string name) => $"""
        # Only the actor should change its state. While it is active, read the state at its sidecar in the app {LiteralOf(app)}.
        curl '{Sidecar}/actors/{Uri.EscapeDataString(type)}/{Uri.EscapeDataString(id)}/state/{Uri.EscapeDataString(name)}'
        """;

    private static string ActorCSharp(string name) => $"""
        // In a method of the actor (package Dapr.Actors). Dapr saves the change when the method returns.
        var value = await StateManager.GetStateAsync<JsonElement>({LiteralOf(name)});
        await StateManager.SetStateAsync({LiteralOf(name)}, Change(value));
        """;

    // The default encoder escapes the apostrophe, which would end the shell's quoting.
    private static string ShellSafeJsonOf(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    /// <summary>Returns a string literal of printable ASCII that is valid in both C# and Python.</summary>
    private static string LiteralOf(string text) => $"\"{string.Concat(text.EnumerateRunes().Select(Escape))}\"";

    private static string Escape(Rune character) => character.Value switch
    {
        '"' or '\\' => $"\\{character}",
        >= ' ' and <= '~' => character.ToString(),
        <= char.MaxValue => string.Create(CultureInfo.InvariantCulture, $"\\u{character.Value:X4}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"\\U{character.Value:X8}"),
    };
}
