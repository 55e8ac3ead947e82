using System.Net;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace DaprDynamo.UnitTests.ServiceDefaults;

/// <summary>Tests the names of a request's operation and caller.</summary>
public sealed class KeyRequestNamingTests
{
    [Theory]
    [InlineData("GET", "/v1/a?quorum=2", null, "get")]
    [InlineData("GET", "/v1/a?Consistency=strong", null, "strongGet")]
    [InlineData("GET", "/v1/a", "If-None-Match: \"1\"", "get")]
    [InlineData("GET", "/v1/a?wait=5", "If-None-Match: \"1\"", "longPoll")]
    [InlineData("POST", "/v1/a", null, "create")]
    [InlineData("POST", "/v1/a", "If-None-Match: *", "conditionalWrite")]
    [InlineData("PUT", "/v1/a", null, "put")]
    [InlineData("PUT", "/v1/a?overwrite=true", null, "overwrite")]
    [InlineData("DELETE", "/v1/a", "If-Match: \"1\"", "conditionalWrite")]
    [InlineData("DELETE", "/v1/a", null, "delete")]
    [InlineData("GET", "/v1?prefix=a", null, "list")]
    [InlineData("GET", "/v1", "Accept: text/event-stream", "watch")]
    [InlineData("POST", "/v1", null, "batch")]
    [InlineData("DELETE", "/v1?prefix=a", null, "deletePrefix")]
    [InlineData("BREW", "/v1/a", null, "other")]
    [InlineData("OPTIONS", "/v1/a", null, null)]
    [InlineData("GET", "/v10", null, null)]
    [InlineData("GET", "/admin/stats", null, null)]
    public void Operation_is_named_from_the_request_line_and_headers(string method, string target, string? header, string? expected)
    {
        var context = ContextWith(header);
        var url = new Uri(new Uri("http://node"), target);
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        context.Request.Method = method;
        context.Request.Path = url.AbsolutePath;
        context.Request.QueryString = new QueryString(url.Query);
        Assert.Equal(expected, RequestDescription.Of(context.Request).Operation);
    }

    [Theory]
    [InlineData(null, "unknown client at 10.0.0.7")]
    [InlineData("X-Dynamo-Client-Version: 0.3.0", "DaprDynamo.Client/0.3.0 at 10.0.0.7")]
    [InlineData("X-Dynamo-Client-Version: 0.3.0|User-Agent: shop/2", "shop/2 at 10.0.0.7")]
    [InlineData("User-Agent: curl/8.5.0", "curl/8.5.0 at 10.0.0.7")]
    [InlineData("User-Agent: a\u202eb\tc", "a?b?c at 10.0.0.7")]
    [InlineData("User-Agent: curl|dapr-caller-app-id: shop", "shop")]
    [InlineData("dapr-caller-app-id: portal|X-Dynamo-Caller: shop", "shop")]
    public void Caller_is_the_forwarded_name_or_the_app_ID_or_the_user_agent(string? headers, string expected)
    {
        var context = ContextWith(headers);
        context.Connection.RemoteIpAddress = IPAddress.Parse("10.0.0.7").MapToIPv6();
        Assert.Equal(expected, RequestCaller.Describe(context));
    }

    [Fact]
    public void Long_user_agent_is_truncated_and_the_address_is_kept()
    {
        const string Address = "2001:db8:1111:2222:3333:4444:5555:6666";
        var context = ContextWith("User-Agent: " + new string('x', 5000));
        context.Connection.RemoteIpAddress = IPAddress.Parse(Address);
        Assert.Equal($"{new string('x', 64)} at {Address}", RequestCaller.Describe(context));
    }

    private static DefaultHttpContext ContextWith(string? headers)
    {
        var context = new DefaultHttpContext();
        foreach (var header in headers?.Split('|') ?? [])
        {
            var parts = header.Split(": ", 2);
            context.Request.Headers[parts[0]] = parts[1];
        }

        return context;
    }
}
