using System.Text;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.ServiceDefaults;

public sealed class RequestDescriptionTests
{
    [Theory]
    [InlineData("GET", "/v1/a", RequestEffect.Read)]
    [InlineData("GET", "/v1/a&ttl=1?x=ttl&ttls=1&y=%26ttl%3D1", RequestEffect.Read)]
    [InlineData("GET", "/v1?prefix=a&ttl=1", RequestEffect.Read)]
    [InlineData("GET", "/keys?ttl=1", RequestEffect.Read)]
    [InlineData("OPTIONS", "/v1/a?ttl=1", RequestEffect.Read)]
    [InlineData("DELETE", "/v1?prefix=a&dryRun=true", RequestEffect.Read)]
    [InlineData("DELETE", "/v1?prefix=a&DRY%52UN=true", RequestEffect.Read)]
    [InlineData("GET", "/v1/a?ttl=1", RequestEffect.Renew)]
    [InlineData("HEAD", "/v1/a?ttl=/seconds", RequestEffect.Renew)]
    [InlineData("GET", "http://host/v1/a?ttl=1", RequestEffect.Renew)]
    [InlineData("GET", "/v1#/../v1/a?ttl=1", RequestEffect.Renew)]
    [InlineData("DELETE", "/v1?prefix=a", RequestEffect.Write)]
    [InlineData("DELETE", "/v1?prefix=a&dryRun=false", RequestEffect.Write)]
    [InlineData("DELETE", "/v1?prefix=a&dryRun=true&dryrun=false", RequestEffect.Write)]
    [InlineData("DELETE", "/v1?prefix=a#&dryRun=true", RequestEffect.Write)]
    [InlineData("DELETE", "/v1/a?dryRun=true", RequestEffect.Write)]
    [InlineData("POST", "/v1?dryRun=true", RequestEffect.Write)]
    [InlineData("PUT", "/v1/a?ttl=1", RequestEffect.Write)]
    [InlineData("PATCH", "/v1/a", RequestEffect.Write)]
    [InlineData("POST", "/admin/leave", RequestEffect.Write)]
    public void Request_is_classified_as_read_renewal_or_write(string method, string target, RequestEffect expected) =>
        Assert.Equal(expected, EffectOf(method, target));

    [Theory]
    [InlineData("/v1/a?ttl=1", "/v1/a")]
    [InlineData("/v1/a?ttl", "/v1/a")]
    [InlineData("/v1/a?TTL=1&%74t%4C=2&ttl=3", "/v1/a")]
    [InlineData("/v1/%2F/..&ttl=1?x=%2f+&ttl=/a&&y", "/v1/%2F/..&ttl=1?x=%2f+&&y")]
    [InlineData("/v1/a?ttl=1&?ttl=2", "/v1/a??ttl=2")]
    [InlineData("/v1/a?x#&ttl=1", "/v1/a?x#")]
    public void Removing_the_ttl_parameter_handles_every_spelling_and_keeps_other_parameters(string target, string expected)
    {
        Assert.Equal(RequestEffect.Renew, EffectOf("GET", target));
        Assert.Equal(expected, KeyQuery.ReplaceParameter(target, "ttl", encodedValue: null));
        Assert.Equal(RequestEffect.Read, EffectOf("GET", expected));
    }

    [Theory]
    [InlineData("""{"atomic":false,"operations":[{"get":"a","quorum":1},{"get":"ttl"}]}""", RequestEffect.Read)]
    [InlineData("""{"atomic":true,"operations":[{"get":"a"},{"check":"b","ifMatch":"*"}]}""", RequestEffect.Read)]
    [InlineData("""{"atomic":true,"operations":[{"check":"b","delete":"b"}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"a"},{"\u0074tl":1,"get":"b"}]}""", RequestEffect.Renew)]
    [InlineData("""{"operations":[{"get":"a","ttl":1},{"d\u0065lete":"b"}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"a","delete":"b"}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"a","TTL":1}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"a","optionOfANewerNode":1}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"a"}],"ttl":1}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"delete":"a"}],"operations":[{"get":"a"}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[{"get":"\ud800","ttl":1}]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[5]}""", RequestEffect.Write)]
    [InlineData("""{"operations":[]}""", RequestEffect.Write)]
    [InlineData("", RequestEffect.Write)]
    public void Batch_is_classified_as_a_write_unless_every_operation_is_a_recognized_get(string body, RequestEffect expected) =>
        Assert.Equal(expected, BatchEffects.Of(Encoding.UTF8.GetBytes(body)).Effect);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Batch_with_a_byte_order_mark_is_classified_by_its_operations(string encodingName)
    {
        var encoding = Encoding.GetEncoding(encodingName);
        byte[] Batch(string operation) => [.. encoding.Preamble, .. encoding.GetBytes($$"""{"operations":[{{operation}}]}""")];

        Assert.Equal(RequestEffect.Read, BatchEffects.Of(Batch("""{"get":"ä"}""")).Effect);
        Assert.Equal([new(RequestEffect.Write, "delete", "ä")], BatchEffects.Of(Batch("""{"delete":"ä"}""")).Changes);
        Assert.Equal("""{"operations":[{"get":"ä"}]}"""u8.ToArray(), BatchEffects.WithoutTimeToLive(Batch("""{"get":"ä","ttl":1}""")));
    }

    [Fact]
    public void Removing_TTLs_from_a_batch_leaves_the_other_properties_unchanged()
    {
        var body = """{"operations":[{"ttl":1,"get":"ä\u00e4","t\u0074l":"/a"},{"get":"ttl","quorum": 1}],"atomic":false}"""u8.ToArray();

        Assert.Equal(
            """{"operations":[{"get":"ä\u00e4"},{"get":"ttl","quorum": 1}],"atomic":false}""",
            Encoding.UTF8.GetString(BatchEffects.WithoutTimeToLive(body)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Request_counts_as_a_read_only_if_a_node_sees_no_write_in_it()
    {
        foreach (var sample in Samples())
        {
            var request = sample.ToReceived();
            var description = RequestDescription.Of(request);
            PublicRequest.Attach(request.HttpContext, KeyRights.Unrestricted);
            var deletion = await ListRequest.ReadAsync(request, KeyEndpoint.DeletePrefix, new RequestBodyReader());
            var isHarmless = sample.Method.ToUpperInvariant() switch
            {
                "GET" or "HEAD" => description.EncodedKey is null || !request.Query.ContainsKey("ttl"),
                "DELETE" => request.Path == "/v1" && deletion is not ListRequest { OnlyCounts: false },
                var method => method is "OPTIONS" or "TRACE",
            };

            Assert.True(isHarmless || description.Effect != RequestEffect.Read, sample.ToString());
        }
    }

    [Fact]
    public void Renewal_is_a_read_once_its_TTL_is_skipped()
    {
        var renewals = Samples().Select(sample => sample.ToReceived())
            .Where(request => RequestDescription.Of(request).Effect == RequestEffect.Renew).ToList();

        renewals.ForEach(request => TtlRenewalGuard.SkipTtlRenewal(request.HttpContext, TtlRenewalGuard.ReadOnlySkipReason));

        Assert.NotEmpty(renewals);
        Assert.All(renewals, request => Assert.Equal(RequestEffect.Read, RequestDescription.Of(request).Effect));
        Assert.DoesNotContain(renewals, request => request.Query.ContainsKey("ttl"));
    }

    [Fact]
    public void Forwarded_message_is_classified_like_the_received_request()
    {
        foreach (var sample in Samples())
        {
            using var message = sample.ToMessage();
            var received = RequestDescription.Of(sample.ToReceived());
            Assert.Equal((sample, Summarize(received)), (sample, Summarize(RequestDescription.Of(message))));
        }

        static object Summarize(RequestDescription request) =>
            (request.Effect, request.IsRepeatableRead, request.IsDeduplicated, request.IsStream, request.Wait);
    }

    private static IEnumerable<RandomRequest> Samples()
    {
        var random = new Random(TestSeed.Value);
        return Enumerable.Range(0, 10_000).Select(_ => RandomRequest.Next(random));
    }

    private static RequestEffect EffectOf(string method, string target) =>
        RequestDescription.Of(new RandomRequest(method, target, Headers: "").ToReceived()).Effect;
}
