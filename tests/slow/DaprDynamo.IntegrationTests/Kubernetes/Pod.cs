using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>A pod of a rendered chart, as Kubernetes would start it.</summary>
internal sealed partial class Pod
{
    private readonly RenderedChart _chart;
    private readonly JsonNode _container;

    /// <summary>Creates a pod from the template of a StatefulSet, Deployment or Job.</summary>
    /// <param name="chart">The rendered chart, which provides the secrets that the pod refers to.</param>
    /// <param name="owner">The resource that the pod belongs to.</param>
    /// <param name="zone">The zone of the machine that runs the pod.</param>
    internal Pod(RenderedChart chart, JsonNode owner, string name, string zone = "")
    {
        _chart = chart;
        Name = name;
        Zone = zone;
        Annotations = owner["spec"]!["template"]!["metadata"]!["annotations"]!;
        _container = owner["spec"]!["template"]!["spec"]!["containers"]![0]!;
    }

    internal string Name { get; }

    internal string Zone { get; }

    internal JsonNode Annotations { get; }

    /// <summary>The name of the job that the pod belongs to; null if it belongs to none.</summary>
    internal string? JobName { get; init; }

    /// <summary>The arguments for the image's entry point, with the values of the variables that they refer to.</summary>
    internal IEnumerable<string> Arguments => _container["args"]!.AsArray().Select(argument => Expand(argument!, Environment));

    /// <summary>The container's environment variables. A reference to a missing variable, secret or field throws.</summary>
    internal Dictionary<string, string> Environment
    {
        get
        {
            var variables = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var variable in _container["env"]!.AsArray())
            {
                // Like Kubernetes, this rejects a value that is not a string, and a duplicate name.
                variables.Add((string)variable!["name"]!, variable["value"] is { } value
                    ? Expand(value, variables)
                    : ValueFrom(variable["valueFrom"]!));
            }

            return variables;
        }
    }

    /// <summary>The port and path of a probe.</summary>
    internal (int Port, string Path) Probe(string name)
    {
        var request = _container[name]!["httpGet"]!;
        return (Port((string)request["port"]!), (string)request["path"]!);
    }

    /// <summary>Returns the number of a named container port.</summary>
    internal int Port(string name) => (int)_container["ports"]!.AsArray().Single(port => (string?)port!["name"] == name)!["containerPort"]!;

    [GeneratedRegex(@"\$\(([A-Za-z_]+)\)")]
    private static partial Regex Reference();

    private static string Expand(JsonNode text, Dictionary<string, string> variables) =>
        Reference().Replace(text.GetValue<string>(), reference => variables[reference.Groups[1].Value]);

    private string ValueFrom(JsonNode source)
    {
        if (source["secretKeyRef"] is { } secret)
        {
            var base64 = (string)_chart.One("Secret", (string)secret["name"]!)["data"]![(string)secret["key"]!]!;
            return Encoding.UTF8.GetString(Convert.FromBase64String(base64));
        }

        return (string?)source["fieldRef"]!["fieldPath"] switch
        {
            "metadata.name" => Name,
            "metadata.labels['topology.kubernetes.io/zone']" => Zone,
            "metadata.labels['batch.kubernetes.io/job-name']" when JobName is not null => JobName,
            var field => throw new InvalidDataException($"Pods have no field {field}."),
        };
    }
}
