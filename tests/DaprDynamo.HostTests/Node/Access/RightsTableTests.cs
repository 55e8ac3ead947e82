using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.HttpApi.Guard;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>Derives every endpoint and option from the key API's table, and tries it with each scope.</summary>
[Collection(ScopedClusterCollection.Name)]
public sealed class RightsTableTests(ScopedCluster cluster)
{
    // A check exists only in transactions, which Transaction_needs_the_right_of_each_operation covers.
    public static IEnumerable<object[]> Endpoints => Enum.GetValues<KeyEndpoint>()
        .Where(endpoint => int.IsPow2((int)endpoint) && endpoint != KeyEndpoint.BatchCheck)
        .SelectMany(endpoint => new object[][] { [endpoint, false], [endpoint, true] });

    [Theory]
    [MemberData(nameof(Endpoints))]
    [Trait("Tier", "CI")]
    public async Task Every_option_of_an_endpoint_needs_its_right(KeyEndpoint endpoint, bool isThroughPortal)
    {
        var cases =
            from option in KeyApiOptions.All
            from location in Enum.GetValues<OptionLocation>()
            where option.IsAccepted(endpoint, location) && OptionProbe.CanSend(endpoint, location)
            select (option, location);
        Assert.NotEmpty(cases);

        var owner = cluster.As("api");
        var callers = new[] { "writer", "reader", "stranger" }.ToDictionary(name => name, name => cluster.As(name, isThroughPortal));
        foreach (var (option, location) in cases)
        {
            var right = RightFor(endpoint, option, location);
            foreach (var (name, http) in callers)
            {
                var probe = new OptionProbe(owner, endpoint, option) { Caller = http, Folder = "in/", NotAfterMs = long.MaxValue };
                var observed = await probe.RunAsync(location);

                var label = $"{name} with {option.Name} in {location}: {observed}";
                var isAllowed = name == "writer" || (name == "reader" && right == "Read");
                Assert.True(isAllowed ? observed.Status is not (400 or 401 or 403 or >= 500) : observed.Status == 403, label);

                // To end a long poll, the probe itself creates a key.
                Assert.True(isAllowed || option.Name == "wait" || observed.Before == observed.After, label);
                Assert.True(isAllowed || observed.Body.Contains($"Dynamo:Clients:{name}:{right}", StringComparison.Ordinal), label);
            }
        }
    }

    [Theory]
    [InlineData("""{"get":"in/t"}""", "Read")]
    [InlineData("""{"check":"in/t","ifNoneMatch":"*"}""", "Read")]
    [InlineData("""{"put":"in/t","value":1}""", "Write")]
    [InlineData("""{"create":"in/u","value":1}""", "Write")]
    [InlineData("""{"patch":"in/t","mergePatch":1,"createIfMissing":true}""", "Write")]
    [InlineData("""{"delete":"in/t"}""", "Write")]
    public async Task Transaction_needs_the_right_of_each_operation(string operation, string right)
    {
        foreach (var (name, ownFolder) in new[] { ("stranger", "IN/"), ("reader", "out/"), ("writer", "in/") })
        {
            var ownKey = ownFolder + ContractNodes.NewPrefix();
            var isGet = operation.Contains("get", StringComparison.Ordinal);
            var first = isGet ? $$"""{"get":"{{ownKey}}"}""" : $$"""{"put":"{{ownKey}}","value":1}""";
            var second = operation.Replace("in/", $"in/{ContractNodes.NewPrefix()}", StringComparison.Ordinal);

            var reply = await cluster.As(name).CallAsync("POST /v1", $$"""{"atomic":true,"operations":[{{first}},{{second}}]}""");

            var isAllowed = name == "writer" || (name == "reader" && right == "Read");
            Assert.Equal(isAllowed ? (200, null) : (403, 1), (reply.Status, (int?)reply.Json["operation"]));
            Assert.Equal(isAllowed && !isGet ? 200 : 404, (await cluster.As(name).CallAsync($"GET /v1/{ownKey}")).Status);
        }
    }

    [Theory]
    [InlineData("reader", """{"client":"reader","read":["in/","out/"],"write":["out/"]}""")]
    [InlineData("everything", """{"client":"everything","read":[""],"write":[""]}""")]
    public async Task Caller_can_read_its_own_rights(string name, string rights) =>
        Assert.Equal(rights, (await cluster.As(name).CallAsync("GET /rights")).Text);

    private static string RightFor(KeyEndpoint endpoint, KeyApiOption option, OptionLocation location)
    {
        var effective = option.EndpointsIn(location).HasFlag(endpoint) ? option.Name : null;
        return (endpoint, effective) switch
        {
            (KeyEndpoint.Get or KeyEndpoint.BatchGet, "ttl") => "Write",
            (KeyEndpoint.Get or KeyEndpoint.BatchGet or KeyEndpoint.List or KeyEndpoint.Watch, _) => "Read",
            (KeyEndpoint.DeletePrefix, "dryRun") or (KeyEndpoint.Batch, "consistency") => "Read",
            (KeyEndpoint.Create or KeyEndpoint.Put or KeyEndpoint.Delete or KeyEndpoint.DeletePrefix or KeyEndpoint.Batch, _) => "Write",
            (KeyEndpoint.BatchCreate or KeyEndpoint.BatchPut or KeyEndpoint.BatchDelete, _) => "Write",
            (KeyEndpoint.Patch or KeyEndpoint.BatchPatch, _) => "Write",
            _ => throw new NotSupportedException($"Decide which right the new endpoint {endpoint} needs."),
        };
    }
}
