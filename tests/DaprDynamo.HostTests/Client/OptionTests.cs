using System.Reflection;
using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Client;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>
/// Calls every single-key method and every batch operation with all of its options. Each option must appear in the request, and a real
/// node, which rejects options that an endpoint does not take, must accept the request.
/// </summary>
public sealed class OptionTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task Every_option_of_every_method_is_sent_and_accepted()
    {
        var methods = typeof(IDaprDynamoClient).GetMethods().Concat(typeof(KeyBatch).GetMethods())
            .Where(method => method.GetParameters() is [{ Name: "key" }, ..])
            .Select(method => method.IsGenericMethod ? method.MakeGenericMethod(typeof(int)) : method)
            .ToList();

        Assert.NotEmpty(methods);
        await Assert.AllAsync(methods, AssertOptionsAreSentAsync);
    }

    private async Task AssertOptionsAreSentAsync(MethodInfo method)
    {
        var key = Guid.NewGuid().ToString("N");
        var clock = (await store.Client().OverwriteAsync(key, 0)).Clock!;
        var ttl = TimeSpan.FromSeconds(599.5);
        var sent = new List<string>();
        var client = store.Client(new InterceptingHandler(async (request, forward) =>
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync();
            sent.Add($"{request.Method} {Uri.UnescapeDataString(request.RequestUri!.PathAndQuery)} {request.Headers} {body}");
            return await forward();
        }));

        // For each parameter name, a sample argument and a pattern that finds it in the request's query, headers or body. A parameter that
        // is missing here fails the test.
        var options = new Dictionary<string, (object Argument, string Pattern)>
        {
            ["key"] = (key, key),
            ["value"] = (4711, "\"value\":4711"),
            ["siblings"] = (new SiblingValue<int>[] { new(4711) }, "\"value\":4711"),
            ["clock"] = (clock, $"clock\\W+{Regex.Escape(clock)}"),
            ["etag"] = ("\"other\"", @"Match\W+other"),
            ["ttl"] = (method.Name == nameof(client.RenewAsync) ? ttl : (object)ValueExpiry.After(ttl), @"ttl\W+600"),
            ["quorum"] = (7, @"quorum\W+7"),
            ["consistency"] = (ReadConsistency.Strong, @"consistency\W+strong"),
            ["amount"] = (-1.5m, "\"value\":-1.5"),
            ["path"] = ("", "\"path\":\"\""),
            ["min"] = (-2m, "\"min\":-2"),
            ["max"] = (2m, "\"max\":2"),
            ["patch"] = (new KeyPatch().Replace("", 4711), "\"value\":4711"),
            ["options"] = (
                new PatchOptions { Quorum = 7, CreateIfMissing = true, InitialTtl = TimeSpan.FromMinutes(1) },
                @"quorum\W+7.*create(IfMissing)?\W+true.*initialTtl\W+60"),
            ["resolve"] = ((Func<IReadOnlyList<int>, int>)(_ => 1), ""),
            ["merge"] = ((Func<IReadOnlyList<int>, int>)(_ => 1), ""),
            ["maxTries"] = (1, ""),
            ["cancellationToken"] = (CancellationToken.None, ""),
        };
        var used = method.GetParameters().Select(parameter => options[parameter.Name!]).ToList();

        await ClientCalls.InvokeAsync(client, method, [.. used.Select(option => option.Argument)]);

        // An update's expiry belongs to its write. On its reads, it would renew the old value even if the update fails.
        var isUpdate = method.GetParameters().Any(parameter => parameter.Name == "maxTries");
        var isReadOfUpdate = sent.ToLookup(request => isUpdate && request.StartsWith("GET ", StringComparison.Ordinal));
        Assert.NotEmpty(isReadOfUpdate[false]);
        Assert.All(isReadOfUpdate[false], request => Assert.All(used, option => Assert.Matches(option.Pattern, request)));
        Assert.All(isReadOfUpdate[true], read => Assert.Contains($"/{key}?quorum=7 ", read, StringComparison.Ordinal));
    }
}
