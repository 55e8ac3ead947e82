using System.Linq.Expressions;
using System.Reflection;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Client;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Passes malformed arguments to every method that takes them. The methods are found by reflection, so that new ones are covered too.
/// </summary>
public sealed class ArgumentTests
{
    private static readonly Dictionary<string, object?> ValidArguments = new()
    {
        ["key"] = "a",
        ["name"] = "a",
        ["prefix"] = "a",
        ["delimiter"] = "/",
        ["range"] = new KeyRange("a") { End = "b" },
        ["clock"] = "c",
        ["etag"] = "*",
        ["value"] = 1,
        ["patch"] = new KeyPatch(),
        ["siblings"] = new SiblingValue<int>[] { new(1) },
        ["consistency"] = ReadConsistency.Strong,
        ["resolve"] = (Func<IReadOnlyList<int>, int>)(_ => 1),
        ["predicate"] = (Expression<Func<int, bool>>)(value => value > 0),
        ["merge"] = (Func<IReadOnlyList<int>, int>)(_ => 1),
    };

    private readonly DaprDynamoClient _client = new(
        new HttpClient(new StubHandler(_ => throw new InvalidOperationException("A request was sent."))),
        new() { BaseAddress = new Uri("http://store") });

    [Theory]
    [InlineData("", "it is empty")]
    [InlineData("abc", "quotation marks")]
    [InlineData("\"a\", \"b\"", "not a single string")]
    [InlineData("\"caf\u00E9\"", "not ASCII")]
    [InlineData("\u201Cabc\u201D", "not ASCII")]
    [InlineData("\"a\r\n b\"", "control character")]
    public Task Malformed_ETag_is_rejected_with_its_cause(string etag, string cause) => AssertRejectedAsync("etag", etag, cause);

    [Fact]
    public Task Oversized_ETag_is_rejected() => AssertRejectedAsync("etag", $"\"{new string('a', 40_000)}\"", "40002 characters");

    [Fact]
    public async Task Malformed_key_is_rejected_with_its_cause()
    {
        await AssertRejectedAsync("key", null, "null");
        await AssertRejectedAsync("key", "", "not 0");
        await AssertRejectedAsync("key", new string('\u00E9', 513), "not 1026");
        foreach (var parameter in (string[])["key", "name", "prefix", "delimiter", "after"])
        {
            await AssertRejectedAsync(parameter, "a\uD800", "unpaired surrogate");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public async Task TTL_out_of_range_is_rejected(long ticks)
    {
        await AssertRejectedAsync("ttl", TimeSpan.FromTicks(ticks), "TTL must be");
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("ttl", () => _client.OverwriteAsync("a", 1, TimeSpan.FromTicks(ticks)));
    }

    [Theory]
    [InlineData("a\nb")]
    [InlineData("caf\u00E9")]
    public Task Malformed_watch_position_is_rejected(string position) => AssertRejectedAsync("from", position, "position is invalid");

    [Fact]
    public Task Undefined_consistency_level_is_rejected() => AssertRejectedAsync("consistency", (ReadConsistency)2, "Eventual or Strong");

    [Fact]
    public Task Path_without_a_leading_slash_is_rejected() => AssertRejectedAsync("path", "count", "must start with '/'");

    [Fact]
    public Task Malformed_idempotency_key_is_rejected() =>
        AssertRejectedAsync("options", new PatchOptions { IdempotencyKey = "a\nb" }, "printable ASCII");

    [Fact]
    public Task Initial_TTL_of_a_patch_that_cannot_create_its_key_is_rejected() =>
        AssertRejectedAsync("options", new PatchOptions { InitialTtl = TimeSpan.FromHours(1), CreateIfMissing = false }, "CreateIfMissing");

    [Fact]
    public async Task Malformed_range_or_list_option_is_rejected_with_its_cause()
    {
        await AssertRejectedAsync("range", new KeyRange("a") { Start = "" }, "Start must not be empty");
        await AssertRejectedAsync("range", new KeyRange("a") { End = "" }, "End must not be empty");
        await AssertRejectedAsync("range", new KeyRange("a") { Start = "\U00010000", End = "\uFFFF" }, "above its End");
        await AssertRejectedAsync("range", new KeyRange("a") { End = "a\uD800" }, "unpaired surrogate");
        await AssertRejectedAsync("options", new ListOptions { Limit = 0 }, "Limit");
        await AssertRejectedAsync("options", new ListOptions { Consistency = (ReadConsistency)2 }, "Eventual or Strong");
        await AssertRejectedAsync("options", new ListOptions { After = "a\uD800" }, "unpaired surrogate");
    }

    private static object? ValidArgumentOf(ParameterInfo parameter) => parameter.ParameterType == typeof(TimeSpan)
        ? TimeSpan.FromMinutes(1)
        : ValidArguments.GetValueOrDefault(parameter.Name!, parameter.DefaultValue);

    private async Task AssertRejectedAsync(string parameterName, object? argument, string cause)
    {
        var methods = typeof(IDaprDynamoClient).GetMethods().Concat(typeof(KeyBatch).GetMethods())
            .Select(method => method.IsGenericMethod ? method.MakeGenericMethod(typeof(int)) : method)
            .Where(method => method.GetParameters().Any(parameter =>
                parameter.Name == parameterName && (argument is null || parameter.ParameterType.IsInstanceOfType(argument))))
            .ToList();
        Assert.NotEmpty(methods);
        await Assert.AllAsync(methods, async method =>
        {
            var arguments = method.GetParameters()
                .Select(parameter => parameter.Name == parameterName ? argument : ValidArgumentOf(parameter));

            var failure = await Assert.ThrowsAnyAsync<ArgumentException>(() => ClientCalls.InvokeAsync(_client, method, [.. arguments]));

            Assert.Equal(parameterName, failure.ParamName);
            Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
        });
    }
}
