using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.StateStore.Components;

/// <summary>
/// Names the caller that nodes report for the state store's requests. A sidecar does not send its app ID to a component, but by default
/// it is the prefix of every key, as in <c>shop||cart-17</c>.
/// </summary>
internal static class CallerName
{
    /// <summary>The name for requests whose keys show no single app.</summary>
    internal static readonly string UserAgent = $"daprdynamo-state-store/{ClientVersion.Current}";

    private const string Suffix = " (state store)";

    /// <summary>Names the app, if all keys of a request have its prefix. A combined batch can have the keys of several apps.</summary>
    internal static void AddTo(HttpRequestMessage message, KeyRequest request)
    {
        var operations = request.Batch?.Operations ?? [];
        var appId = AppIdOf(operations.Count > 0 ? KeyOf(operations[0]) : request.Key);
        foreach (var operation in operations)
        {
            if (!AppIdOf(KeyOf(operation)).SequenceEqual(appId))
            {
                return;
            }
        }

        // HttpClient would fail the request if the header were not ASCII.
        var isValidName = appId.Length > 0 && appId.Length + Suffix.Length <= RequestCaller.MaxLength
            && !appId.ContainsAnyExceptInRange('!', '~');
        if (isValidName)
        {
            message.Headers.TryAddWithoutValidation(RequestCaller.HeaderName, string.Concat(appId, Suffix));
        }
    }

    private static string? KeyOf(BatchOperationRequest operation) =>
        operation.Get ?? operation.Put ?? operation.Create ?? operation.Delete ?? operation.Check;

    private static ReadOnlySpan<char> AppIdOf(ReadOnlySpan<char> key) => key[..Math.Max(0, key.IndexOf("||", StringComparison.Ordinal))];
}
