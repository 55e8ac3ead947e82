namespace DaprDynamo.StandInSidecar;

/// <summary>The Consul name resolution settings of a Dapr Configuration resource.</summary>
internal sealed record SidecarConfiguration(
    Uri Consul,
    bool SelfRegister,
    bool SelfDeregister,
    bool UseCache,
    IReadOnlyList<string> Tags,
    IReadOnlyDictionary<string, string> Meta,
    IReadOnlyList<ConsulCheck> Checks)
{
    internal static SidecarConfiguration Read(string path)
    {
        var resolution = Yaml.Read(path).First(document => document.Text("kind") == "Configuration").At("spec", "nameResolution");
        if (resolution.Text("component") != "consul")
        {
            throw new ArgumentException(
                $"{path} resolves names with {resolution.Text("component") ?? "nothing"}: the fake sidecar supports only consul.",
                nameof(path));
        }

        var configuration = resolution.At("configuration");
        return new SidecarConfiguration(
            new Uri($"http://{configuration.Text("client", "address") ?? "127.0.0.1:8500"}"),
            configuration.Text("selfRegister") == "true",
            configuration.Text("selfDeregister") == "true",
            configuration.Text("useCache") == "true",
            [.. configuration.Items("tags").Select(tag => tag.Text()!)],
            configuration.Entries("meta").ToDictionary(pair => pair.Key, pair => pair.Value.Text()!, StringComparer.Ordinal),
            [
                .. configuration.Items("checks").Select(check => new ConsulCheck(
                    check.Text("name")!,
                    check.Text("checkID"),
                    check.Text("http"),
                    check.Text("tcp"),
                    check.Text("interval")!,
                    check.Text("timeout") ?? "2s",
                    check.Text("deregisterCriticalServiceAfter"))),
            ]);
    }
}

/// <summary>A Consul health check over HTTP or TCP. Its <c>${...}</c> placeholders are replaced when the sidecar registers.</summary>
internal sealed record ConsulCheck(
    string Name, string? CheckId, string? Http, string? Tcp, string Interval, string Timeout, string? DeregisterCriticalServiceAfter);
