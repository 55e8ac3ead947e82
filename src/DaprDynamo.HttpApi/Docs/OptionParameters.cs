using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>Generates the OpenAPI parameters of an endpoint from <see cref="KeyApiOptions"/>, and supplies their descriptions.</summary>
internal static class OptionParameters
{
    private const string TtlOnWriteDescription =
        "Seconds until the value expires, from 1 to 315360000 (ten years), or the time at which it expires (RFC 3339, such as "
        + "'2030-01-31T12:00:00Z'). If omitted, the value never expires, even if it replaces a value with an expiry";

    private static readonly ApiParameter Key = new("key", "The key, percent-encoded: 1 to 1,024 bytes of UTF-8. It may contain slashes");

    /// <summary>Returns the OpenAPI parameters for the options that the given endpoints accept.</summary>
    /// <param name="endpoints">One endpoint, or several that share a method and a path.</param>
    internal static IEnumerable<ApiParameter> Of(KeyEndpoint endpoints)
    {
        // 'values' changes the type of a page's keys, which a schema cannot express. Generated clients use 'entries' instead.
        var options = KeyApiOptions.All.Where(static option => option.Name != KeyApi.ValuesParameter);
        if ((endpoints & KeyEndpoint.SingleKey) != 0)
        {
            yield return Key;
        }
        else
        {
            // Keep the order in which these endpoints gained their options, because generated clients pass parameters by position.
            var later = options.SkipWhile(static option => option.Name != KeyApi.DelimiterParameter).ToList();
            options = options
                .OrderBy(later.Contains)
                .ThenBy(static option => (option.EndpointsAcceptingInQuery & KeyEndpoint.SingleKey) != 0);
        }

        foreach (var option in options)
        {
            if ((option.EndpointsAcceptingInQuery & endpoints) != 0)
            {
                yield return new(option.Name, Describe(option.Name, endpoints), SchemaOf(option));
            }

            if ((option.EndpointsAcceptingInHeader & endpoints) != 0)
            {
                yield return new(option.HeaderName!, Describe(option.HeaderName!, endpoints), IsHeader: true);
            }
        }
    }

    private static OpenApiSchema? SchemaOf(KeyApiOption option) => option.Name switch
    {
        _ when option.IsFlag || option.Name == KeyApi.ChangesFromParameter => ApiParameter.CreateFlagSchema(),
        KeyApi.TimeToLiveParameter or PatchApi.InitialTimeToLiveParameter => SchemaGenerator.CreateStringOr(JsonSchemaType.Integer),
        KeyApi.QuorumParameter or KeyApi.WaitParameter or KeyApi.LimitParameter => new() { Type = JsonSchemaType.Integer },

        // An enum would become a type of its own in a regenerated client, to which existing code could no longer pass a string.
        KeyApi.ConsistencyParameter => new() { Type = JsonSchemaType.String, Pattern = $"^{KeyApi.StrongConsistency}$" },
        KeyApi.EncodingParameter => new() { Type = JsonSchemaType.String, Pattern = $"^{KeyApi.Base64UrlEncoding}$" },
        _ => null,
    };

    private static string Describe(string name, KeyEndpoint endpoint) => name switch
    {
        KeyApi.QuorumParameter when endpoint == KeyEndpoint.Batch => "The `quorum` of every operation that does not set its own",
        KeyApi.ConsistencyParameter when endpoint == KeyEndpoint.Batch => "'strong' makes every `get` linearizable. Writes are unaffected",
        KeyApi.OverwriteParameter when endpoint == KeyEndpoint.Batch =>
            "The `overwrite` of every `put` that has neither its own nor a `clock`",
        KeyApi.TimeToLiveParameter when endpoint == KeyEndpoint.Batch =>
            "The `ttl` of every `create`, `put` and `patch` that does not set its own. Creates ignore 'keep'. Gets are unaffected",
        KeyApi.QuorumParameter when (endpoint & KeyEndpoint.SingleKey) == 0 =>
            "Number of replicas that must respond for each partition and key, 1 or more. A value above the number of replicas means "
            + "all replicas. Not valid on a watch",
        KeyApi.ConsistencyParameter when endpoint.HasFlag(KeyEndpoint.List) =>
            "Lists only: 'strong' to see every completed conditional write and overwrite. The list is still not a snapshot",
        KeyApi.ConsistencyParameter when endpoint == KeyEndpoint.DeletePrefix =>
            "'strong' makes the delete of each key linearizable. The keys are still deleted one by one",
        KeyApi.QuorumParameter => "Number of nodes that must respond, 1 or more. A value above the number of replicas means all replicas",
        KeyApi.EncodingParameter => "'base64url' if the key in the path is base64url-encoded",
        KeyApi.ConsistencyParameter => "'strong' for a linearizable read, which sees every completed conditional write and overwrite",
        KeyApi.OverwriteParameter =>
            "'true' for a linearizable write that replaces all values or creates the key. Such a write needs no clock. "
            + "For any other write, omit the option: 'false' is rejected",
        KeyApi.TimeToLiveParameter when endpoint == KeyEndpoint.Get =>
            "Extends the expiry to at least this many seconds from now. Values without an expiry are unaffected. "
            + "To take the seconds from the stored value, send a JSON Pointer (RFC 6901) such as '/seconds'",
        KeyApi.TimeToLiveParameter when endpoint == KeyEndpoint.Put =>
            $"{TtlOnWriteDescription}. With 'keep', the new value keeps the expiry of the old value",
        KeyApi.TimeToLiveParameter when endpoint == KeyEndpoint.Patch =>
            "Seconds until the value expires, or the time at which it expires (RFC 3339). If omitted, the value keeps its expiry",
        PatchApi.CreateParameter => "'true' to start from nothing if the key has no value",
        PatchApi.InitialTimeToLiveParameter => "Like 'ttl', but it applies only if the patch creates the key. It needs 'create=true'",
        KeyApi.TimeToLiveParameter => TtlOnWriteDescription,
        KeyApi.WaitParameter =>
            "Maximum time to wait for a change, from 1 to 50 seconds. With 'If-None-Match', the request waits until the key's ETag "
            + "changes. Without that header, the request waits until the key has a value. "
            + "A node that might miss the change responds with 503",
        KeyApi.ClockParameter =>
            "The clock from an earlier read. Only the values that the earlier read returned are deleted. "
            + "If omitted, all current values are deleted",
        "If-Match" =>
            "With one or more ETags, the request succeeds only if the key's current ETag is among them. "
            + "With '*', it succeeds only if the key has a value. A weak ETag (W/) never matches",
        "If-None-Match" =>
            "With '*', the request succeeds only if the key has no value. "
            + "With one or more ETags, it succeeds only if the key's current ETag is not among them",
        KeyApi.IdempotencyKeyHeader when endpoint == KeyEndpoint.Batch =>
            "1 to 255 visible ASCII characters. The header applies to every conditional write, overwrite or patch in the batch that "
            + "has no `idempotencyKey` of its own. "
            + "Writes with the same idempotency key and content are executed at most once, even if they are in different batches",
        KeyApi.IdempotencyKeyHeader =>
            "1 to 255 visible ASCII characters. Makes a conditional write, an overwrite or a patch safe to retry. "
            + "If you resend the write within ten minutes with the same idempotency key and content, it is executed at most once. "
            + "The retry returns the outcome of the first attempt. Other writes ignore this header",
        KeyApi.NotAfterHeader =>
            "The cluster time, in milliseconds since 1970, from which a write, a delete or a renewal "
            + "gets 503 (`too-late`) instead of being started. Reads are served at any time. To learn the cluster time, send "
            + $"`{KeyApi.ClusterTimeHeader}: {KeyApi.ClusterTimeQuery}` with any request, and read that header of the response",
        KeyApi.PrefixParameter => "Only keys that start with this prefix (up to 1,024 bytes of UTF-8)",
        KeyApi.AfterParameter => "Only keys after this one, in the order of the list. Use 'next' from the previous response",
        KeyApi.LimitParameter => "Maximum number of keys and folders per page, from 1 to 1,000. The default is 100",
        KeyApi.EntriesParameter =>
            "Lists only: 'true' to return the keys with their values in 'entries', instead of in 'keys'. A page holds up to 4 MiB. "
            + "It can be larger if one key's values alone exceed 4 MiB",
        KeyApi.AllReplicasParameter =>
            "'true', together with 'entries=true', to read every replica instead of a quorum. Replicas that do not respond are then "
            + "reported in 'coverage' instead of failing the request",
        KeyApi.DelimiterParameter =>
            "Lists only: groups the keys that contain this text after the prefix into folders, which are returned in 'prefixes'. "
            + "Not valid with 'allReplicas'",
        KeyApi.SizesParameter =>
            "Lists only: 'true' to return the size of each key's values in 'sizes', without reading them. Not valid with 'entries'",
        KeyApi.StartParameter => "Only keys from this one on, in byte order. It need not exist, but cannot be empty. Not valid on a watch",
        KeyApi.EndParameter => "Only keys below this one, in byte order. It need not exist, but cannot be empty. Not valid on a watch",
        KeyApi.ReverseParameter =>
            "Lists only: 'true' for descending order. 'start' remains the lower bound. Not valid with 'delimiter' or 'allReplicas'",
        KeyApi.ChangesFromParameter => "Lists only: 'false' to omit 'changesFrom' from the response, which saves a request to every node",
        KeyApi.FilterParameter =>
            "Lists only: a filter expression of JSONPath (RFC 9535) in which '@' is the value, such as `@.site == 'berlin'`. Only keys "
            + "with a matching value are listed, so a page can be empty and still have 'next'. Not valid with 'allReplicas'",
        KeyApi.CountParameter =>
            "Lists only: 'true' to return the number of keys in 'count' instead of the keys. Add up the pages until 'next' is null. "
            + "Not valid with 'entries', 'sizes', 'delimiter' or 'limit'",
        KeyApi.FromParameter => "Watches only: the last event ID, or a list's 'changesFrom'. If omitted, the watch starts now",
        KeyApi.LastEventIdHeader => "Watches only: the last event ID, sent by a reconnecting browser. Overrides 'from'",
        KeyApi.DryRunParameter => "'true' to count the keys without deleting them",
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "The option has no description."),
    };
}
