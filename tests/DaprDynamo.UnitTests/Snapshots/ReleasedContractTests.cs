using System.Reflection;
using System.Text.Json;
using DaprDynamo.Client.Admin;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.UnitTests.Snapshots;

/// <summary>
/// Checks that released clients and portals can read every current response and hub message, and the reverse. If a test fails after a
/// change to the contracts, leave existing properties and enums as they are, and put the new information into a new, optional property.
/// </summary>
public class ReleasedContractTests
{
    private static readonly Assembly Contracts = typeof(RequestEvent).Assembly;

    public static TheoryData<string> Versions => [.. Release.All.Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    [Trait("Tier", "Second")]
    public void Released_client_can_deserialize_every_value_of_the_current_contracts(string version)
    {
        var released = ReleasedPackages.Of(Release.Of(version));

        Assert.Empty(FindUnreadable(Contracts, released.Contracts, AdminOptionsOf(released.Client)));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    [Trait("Tier", "Second")]
    public void Current_client_can_deserialize_every_value_of_the_released_contracts(string version) =>
        Assert.Empty(FindUnreadable(ReleasedPackages.Of(Release.Of(version)).Contracts, Contracts, AdminJson.Options));

    [Fact]
    public void Compatibility_check_detects_a_new_status_that_release_0_1_0_cannot_read()
    {
        var first = ReleasedPackages.Of(Release.Of("0.1.0"));
        var second = ReleasedPackages.Of(Release.Of("0.2.0"));

        var unreadable = FindUnreadable(second.Contracts, first.Contracts, AdminOptionsOf(first.Client));

        foreach (var type in (string[])[nameof(TelemetryResponse), nameof(TraceMessage)])
        {
            var ofType = unreadable.Where(error => error.StartsWith(type, StringComparison.Ordinal));
            Assert.Contains(ofType, error => error.Contains("ConditionFailed", StringComparison.Ordinal));
        }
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
