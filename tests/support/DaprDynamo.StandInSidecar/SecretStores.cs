using System.Text.Json;

namespace DaprDynamo.StandInSidecar;

/// <summary>The secret stores that a components folder defines. Only the type <c>secretstores.local.file</c> is supported.</summary>
internal sealed class SecretStores
{
    internal static readonly SecretStores None = new();

    private readonly Dictionary<string, Dictionary<string, string>> _secrets = new(StringComparer.Ordinal);

    /// <summary>Returns a store's secrets by name, or null if the store does not exist.</summary>
    internal IReadOnlyDictionary<string, string>? Of(string store) => _secrets.GetValueOrDefault(store);

    internal static SecretStores Read(string folder)
    {
        var stores = new SecretStores();
        var components = Directory.GetFiles(folder, "*.yaml").SelectMany(Yaml.Read);
        foreach (var component in components.Where(document => document.Text("spec", "type") == "secretstores.local.file"))
        {
            var metadata = component.Items("spec", "metadata")
                .ToDictionary(item => item.Text("name")!, item => item.Text("value")!, StringComparer.Ordinal);
            if (File.Exists(metadata["secretsFile"]))
            {
                using var file = JsonDocument.Parse(File.ReadAllText(metadata["secretsFile"]));
                stores._secrets[component.Text("metadata", "name")!] =
                    Flatten(file.RootElement, "", metadata.GetValueOrDefault("nestedSeparator", ":")).ToDictionary(StringComparer.Ordinal);
            }
            else if (component.Text("spec", "ignoreErrors") != "true")
            {
                throw new FileNotFoundException($"{metadata["secretsFile"]} does not exist.");
            }
        }

        return stores;
    }

    private static IEnumerable<KeyValuePair<string, string>> Flatten(JsonElement element, string name, string separator) =>
        element.ValueKind == JsonValueKind.Object
            ? element.EnumerateObject().SelectMany(member =>
                Flatten(member.Value, name.Length == 0 ? member.Name : name + separator + member.Name, separator))
            : [KeyValuePair.Create(name, element.ToString())];
}
