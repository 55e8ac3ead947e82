using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>The base class of the API contract tests. xUnit creates one instance per test and disposes it when the test ends.</summary>
public abstract class ApiContract(IApiUnderTest target, ITestOutputHelper output) : IDisposable
{
    /// <summary>The API under test.</summary>
    protected KeyApi Api => target.Api;

    /// <summary>Returns a unique key that starts with the given text.</summary>
    protected static string NewKey(string hint = "key") => $"{hint}-{Guid.NewGuid():n}";

    /// <summary>Creates a key and returns its causal context (the response's <c>clock</c>).</summary>
    protected async Task<string> CreateKeyAsync(string key, string valueJson) =>
        (await Api.PostAsync(key, valueJson)).ShouldBeJson(201).Clock;

    /// <summary>
    /// Creates a key, then writes each value with the same causal context so that they become siblings. Returns the causal context that
    /// each write returned.
    /// </summary>
    protected async Task<IReadOnlyList<string>> CreateSiblingsAsync(string key, params string[] valuesJson)
    {
        ArgumentNullException.ThrowIfNull(valuesJson);
        var first = await CreateKeyAsync(key, "\"replaced by all\"");
        var clocks = new List<string>();
        foreach (var value in valuesJson)
        {
            clocks.Add((await Api.PutAsync(key, value, first)).ShouldBeJson(200).Clock);
        }

        return clocks;
    }

    /// <summary>Writes the nodes' logs to the test output, which the runner shows only for failed tests.</summary>
    public void Dispose()
    {
        output.WriteLine(target.Output());
        GC.SuppressFinalize(this);
    }
}
