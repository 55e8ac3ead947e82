using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using DaprDynamo.Client.Admin;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Checks that the previous release's client, tool and portal can read every current response and hub message, and the reverse, as a
/// rolling upgrade needs. If a test fails after a change to the contracts, make the new property optional, or keep sending the old one.
/// </summary>
[Trait("Tier", "Release")]
public class ReleasedContractTests
{
    private static readonly Assembly Contracts = typeof(RequestEvent).Assembly;

    [Fact]
    public async Task Released_client_can_deserialize_every_value_of_the_current_contracts()
    {
        var (contracts, client) = await LoadPreviousReleaseAsync();

        Assert.Empty(FindUnreadable(Contracts, contracts, AdminOptionsOf(client)));
    }

    [Fact]
    public async Task Current_client_can_deserialize_every_value_of_the_released_contracts() =>
        Assert.Empty(FindUnreadable((await LoadPreviousReleaseAsync()).Contracts, Contracts, AdminJson.Options));

    private static async Task<(Assembly Contracts, Assembly Client)> LoadPreviousReleaseAsync()
    {
        var folder = Path.GetDirectoryName(await ReleasedBuilds.PortalAsync(Release.Previous))!;
        var context = new AssemblyLoadContext(Release.Previous.Version);
        return (Load("DaprDynamo.Contracts.dll"), Load("DaprDynamo.Client.dll"));

        Assembly Load(string name) => context.LoadFromAssemblyPath(Path.Combine(folder, name));
    }

    private static List<string> FindUnreadable(Assembly writer, Assembly reader, JsonSerializerOptions adminOptions)
    {
        var errors = new List<string>();
        foreach (var written in ContractSamples.RecordsOf(writer))
        {
            if (reader.GetType(written.FullName!) is not { } read)
            {
                continue;
            }

            // Deserialize hub messages with the default web options, because a SignalR client does not use the admin client's options.
            var options = read.Namespace == typeof(TraceMessage).Namespace ? JsonSerializerOptions.Web : adminOptions;
            var samples = ContractSamples.Of(CloseGenericType(written));
            foreach (var json in samples.Select(sample => JsonSerializer.Serialize(sample, JsonSerializerOptions.Web)))
            {
                try
                {
                    JsonSerializer.Deserialize(json, CloseGenericType(read), options);
                }
                catch (JsonException error)
                {
                    errors.Add($"{read.Name} {error.Path}: {error.Message} {json}");
                }
            }
        }

        return errors;
    }

    private static Type CloseGenericType(Type type) => type.IsGenericTypeDefinition ? type.MakeGenericType(typeof(string)) : type;

    private static JsonSerializerOptions AdminOptionsOf(Assembly client) => (JsonSerializerOptions)client
        .GetTypes().Single(type => type.Name == "AdminJson")
        .GetProperty("Options", BindingFlags.Static | BindingFlags.NonPublic)!
        .GetValue(null)!;
}
