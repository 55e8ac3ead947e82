namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The paths, query parameters, headers and limits of the key API.</summary>
public static class KeyApi
{
    /// <summary>The path of operations on multiple keys: list, watch, batch and delete by prefix.</summary>
    public const string Path = "/v1";

    /// <summary>The prefix of every key's path.</summary>
    public const string PathPrefix = Path + "/";

    /// <summary>The path that lists the nodes and the replicas of each partition.</summary>
    public const string NodesPath = "/nodes";

    /// <summary>The path that returns the rights of the request's token, as a <see cref="RightsResponse"/>.</summary>
    public const string RightsPath = "/rights";

    /// <summary>The path to which a program reports that it has stored a complete backup of all keys.</summary>
    public const string BackupsPath = "/backups";

    /// <summary>The path from which a consistent backup gets the keys that have changed; see <see cref="BackupChangesResponse"/>.</summary>
    public const string BackupChangesPath = BackupsPath + "/changes";

    /// <summary>The query parameter of <see cref="BackupChangesPath"/> with the last key that the backup has listed so far.</summary>
    public const string UpToParameter = "upTo";

    /// <summary>The query parameter of <see cref="BackupChangesPath"/> that, if <c>true</c>, allows a brief pause of writes.</summary>
    public const string PauseParameter = "pause";

    /// <summary>The maximum size of a key, in bytes of UTF-8.</summary>
    public const int MaxKeySizeBytes = 1024;

    /// <summary>
    /// The maximum size of a value, in bytes of JSON without insignificant white space. If the value is a base64 data URL, the limit
    /// applies to the decoded bytes instead. In addition to the data URL, the value can contain up to 1 KiB of other JSON.
    /// </summary>
    public const int MaxValueSizeBytes = 1024 * 1024;

    /// <summary>
    /// The maximum size of a request body, in bytes. The limit leaves room for the largest value, some white space and a large vector
    /// clock.
    /// </summary>
    public const int MaxBodySizeBytes = (2 * MaxValueSizeBytes) + (32 * 1024);

    /// <summary>The maximum number of operations in a batch request.</summary>
    public const int MaxBatchOperations = 1000;

    /// <summary>The maximum number of operations in a transaction, which is a batch with <see cref="KeyBatchRequest.Atomic"/>.</summary>
    public const int MaxTransactionOperations = 10_000;

    /// <summary>The milliseconds that nodes, portals and clients add to their timeouts for each operation of a transaction.</summary>
    public const int TransactionTimeoutMsPerOperation = 4;

    /// <summary>
    /// The maximum size of a batch request's body, in bytes. The same limit applies to the total size of the values in the response.
    /// </summary>
    public const int MaxBatchSizeBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The content type of a <c>PUT</c> whose body is a <see cref="KeySiblingsRequest"/>.
    /// </summary>
    public const string SiblingsMediaType = "application/vnd.daprdynamo.siblings+json";

    /// <summary>
    /// The maximum number of values in a <see cref="KeySiblingsRequest"/>. Ordinary writes stop at 64 siblings, but each of a key's
    /// replicas, of which there are at most 16, can accept that many before it learns of the others' writes.
    /// </summary>
    public const int MaxSiblingsPerWrite = 16 * 64;

    /// <summary>
    /// The maximum size of a <see cref="KeySiblingsRequest"/>, in bytes. It holds the 8 MiB of siblings that each of three replicas can
    /// accept independently, and 1 MiB of JSON around them. It cannot be much larger, because a message between nodes has at most 64 MiB
    /// and may carry both the old and the new record.
    /// </summary>
    public const int MaxSiblingsBodySizeBytes = ((3 * 8) + 1) * 1024 * 1024;

    /// <summary>
    /// The request header that, with the value <see cref="ExtendedLimits"/>, lets a write store whatever a Dapr sidecar accepts by default.
    /// </summary>
    public const string LimitsHeader = "X-Dynamo-Limits";

    /// <summary>The only valid value of <see cref="LimitsHeader"/>.</summary>
    public const string ExtendedLimits = "extended";

    /// <summary>Replaces <see cref="MaxValueSizeBytes"/> in a request with <see cref="LimitsHeader"/>.</summary>
    public const int MaxExtendedValueSizeBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum size of the body of a write or a batch with <see cref="LimitsHeader"/>, in bytes. It holds 4 MiB of binary values in
    /// base64, and the keys of the largest transaction.
    /// </summary>
    public const int MaxExtendedBodySizeBytes = 8 * 1024 * 1024;

    /// <summary>The maximum nesting depth of the arrays and objects in a value.</summary>
    public const int MaxValueDepth = 127;

    /// <summary>The maximum nesting depth of a response that contains values. This exceeds .NET's default limit of 64.</summary>
    public const int MaxAnswerDepth = MaxValueDepth + 8;

    /// <summary>The query parameter that sets how many replicas must respond.</summary>
    public const string QuorumParameter = "quorum";

    /// <summary>The query parameter that specifies how the key in the path is encoded.</summary>
    public const string EncodingParameter = "encoding";

    /// <summary>The value of <see cref="EncodingParameter"/> for a key that is encoded in base64url (RFC 4648, section 5).</summary>
    public const string Base64UrlEncoding = "base64url";

    /// <summary>The query parameter with the vector clock that identifies the values to delete.</summary>
    public const string ClockParameter = "clock";

    /// <summary>The query parameter that sets the consistency level of a read.</summary>
    public const string ConsistencyParameter = "consistency";

    /// <summary>The value of <see cref="ConsistencyParameter"/> for a linearizable read.</summary>
    public const string StrongConsistency = "strong";

    /// <summary>
    /// The query parameter that, if <c>true</c>, makes a <c>PUT</c> replace all existing values. The request then needs no vector clock.
    /// </summary>
    public const string OverwriteParameter = "overwrite";

    /// <summary>
    /// The query parameter that sets a value's time to live (TTL): a number of seconds, the time at which the value expires (RFC 3339),
    /// or <see cref="KeepEnd"/>. On a read, the parameter extends an existing expiry to at least that many seconds from now. A read can
    /// also pass a JSON pointer (RFC 6901), such as <c>/seconds</c>. The node then takes the number of seconds from that location in the
    /// stored value.
    /// </summary>
    public const string TimeToLiveParameter = "ttl";

    /// <summary>
    /// Pass this as <see cref="TimeToLiveParameter"/> to replace a key's value without changing the key's expiry time.
    /// </summary>
    public const string KeepEnd = "keep";

    /// <summary>The maximum time to live, in seconds (ten years).</summary>
    public const long MaxTimeToLiveSeconds = 10L * 365 * 24 * 60 * 60;

    /// <summary>
    /// How far ahead an absolute expiry may be, in seconds. Sliding expiration rounds an expiry up by at most a sixtieth of its time to
    /// live. The limit includes that, so that a client can write back any expiry that it read.
    /// </summary>
    public const long MaxExpiryAheadSeconds = MaxTimeToLiveSeconds + (MaxTimeToLiveSeconds / 60);

    /// <summary>
    /// The response header with the number of seconds until the key's last value expires. The header is omitted if any value never expires.
    /// </summary>
    public const string ExpiresInHeader = "X-Dynamo-Expires-In";

    /// <summary>
    /// The response header that is present if a read's <see cref="TimeToLiveParameter"/> was ignored because the caller may only read.
    /// The expiry is then unchanged. The header's value is the reason: <c>read-only</c> or <c>cross-origin</c>.
    /// </summary>
    public const string RenewalSkippedHeader = "X-Dynamo-Renewal-Skipped";

    /// <summary>The request header that identifies a conditional write or an overwrite, so that a retry is not applied twice.</summary>
    public const string IdempotencyKeyHeader = "Idempotency-Key";

    /// <summary>The maximum length of the value of <see cref="IdempotencyKeyHeader"/>, in characters.</summary>
    public const int MaxIdempotencyKeyLength = 255;

    /// <summary>
    /// The JSON property that gives one operation of a batch its own idempotency key. For that operation, the property overrides the
    /// batch's <see cref="IdempotencyKeyHeader"/>.
    /// </summary>
    public const string IdempotencyKeyProperty = "idempotencyKey";

    /// <summary>
    /// The request header with the cluster time, in milliseconds since 1970, from which a write, a delete or a renewal is no longer
    /// started, and gets <see cref="ProblemTypes.TooLate"/>. Compute it from <see cref="ClusterTimeHeader"/>.
    /// </summary>
    public const string NotAfterHeader = "X-Dynamo-Not-After";

    /// <summary>
    /// The response header that accompanies <see cref="ClusterTimeHeader"/>, with the value <see cref="AllWritesLimited"/>. Without it,
    /// a client of release 0.8.0 sends <see cref="NotAfterHeader"/> only with linearizable writes.
    /// </summary>
    public const string LimitedWritesHeader = "X-Dynamo-Limited-Writes";

    /// <summary>The only value of <see cref="LimitedWritesHeader"/>.</summary>
    public const string AllWritesLimited = "all";

    /// <summary>
    /// The request header with the longest time, in whole milliseconds, that a transaction may wait for its turn before it gets
    /// <see cref="ProblemTypes.Overloaded"/>, or any other operation for a locked key before it gets
    /// <see cref="ProblemTypes.NotStarted"/>. It can only shorten the node's own limit.
    /// </summary>
    public const string MaxWaitHeader = "X-Dynamo-Max-Wait-Ms";

    /// <summary>
    /// The response header with the cluster time in milliseconds since 1970, or <see cref="ClusterTimeUnknown"/>. A node sends it, on any
    /// route, if the request has the same header with the value <see cref="ClusterTimeQuery"/>.
    /// </summary>
    public const string ClusterTimeHeader = "X-Dynamo-Cluster-Time";

    /// <summary>
    /// The response header that accompanies <see cref="ClusterTimeUnknown"/>, with the time by which the node judges
    /// <see cref="NotAfterHeader"/> meanwhile. It is good for nothing else.
    /// </summary>
    public const string NodeTimeHeader = "X-Dynamo-Node-Time";

    /// <summary>The only valid value of <see cref="ClusterTimeHeader"/> in a request.</summary>
    public const string ClusterTimeQuery = "query";

    /// <summary>The value of <see cref="ClusterTimeHeader"/> while the node has just started, or the members' clocks disagree.</summary>
    public const string ClusterTimeUnknown = "unknown";

    /// <summary>The query parameter that sets how many seconds a read waits for the key to change (long polling).</summary>
    public const string WaitParameter = "wait";

    /// <summary>The maximum value of <see cref="WaitParameter"/>. Most sidecars and proxies time out after 60 seconds.</summary>
    public const int MaxWaitSeconds = 50;

    /// <summary>The query parameter with the event ID from which a watch resumes.</summary>
    public const string FromParameter = "from";

    /// <summary>
    /// The request header with the event ID from which a watch resumes. It takes precedence over <see cref="FromParameter"/>, because a
    /// browser reconnects with the original URL and sends its latest event ID in this header.
    /// </summary>
    public const string LastEventIdHeader = "Last-Event-ID";

    /// <summary>
    /// The response header of <see cref="NodesPath"/> with the name in <c>Dynamo:Clients</c> that the request's token belongs to, or
    /// <see cref="ApiTokenClient"/>. It is absent if the node requires no token.
    /// </summary>
    public const string ClientHeader = "X-Dynamo-Client";

    /// <summary>The value of <see cref="ClientHeader"/> for <c>Dynamo:ApiToken</c> and its further accepted values.</summary>
    public const string ApiTokenClient = "*";

    /// <summary>The response header with the ID of the node that coordinated the request.</summary>
    public const string CoordinatorHeader = "X-Dynamo-Coordinator";

    /// <summary>
    /// The optional request header that names the intended cluster by its ID (<see cref="NodesResponse.Formation"/>), on any route. A node
    /// of that cluster repeats the header in its response. A node of another cluster responds with <see cref="ProblemTypes.WrongCluster"/>.
    /// </summary>
    public const string ClusterIdHeader = "X-Dynamo-Cluster-Id";

    /// <summary>The response header with the comma-separated IDs of the replicas that counted towards the quorum.</summary>
    public const string ReplicasHeader = "X-Dynamo-Replicas";

    /// <summary>The query parameter that selects the keys with a given prefix.</summary>
    public const string PrefixParameter = "prefix";

    /// <summary>The query parameter that makes a page start after a given key. Pass the previous page's <c>next</c> value.</summary>
    public const string AfterParameter = "after";

    /// <summary>The query parameter that sets the maximum number of keys in a page.</summary>
    public const string LimitParameter = "limit";

    /// <summary>The query parameter that, if <c>true</c>, includes the values in a list.</summary>
    public const string ValuesParameter = "values";

    /// <summary>
    /// Like <see cref="ValuesParameter"/>, but the keys with their values are returned in <see cref="KeyPageResponse{TKey}.Entries"/>, so
    /// that each property of a page has one type.
    /// </summary>
    public const string EntriesParameter = "entries";

    /// <summary>
    /// The query parameter that, if <c>true</c>, makes a list with values read every replica instead of a quorum.
    /// </summary>
    public const string AllReplicasParameter = "allReplicas";

    /// <summary>
    /// The query parameter that groups the keys of a list into folders, whose names end with this text.
    /// </summary>
    public const string DelimiterParameter = "delimiter";

    /// <summary>
    /// The query parameter that, if <c>true</c>, adds the size of each key's values to a list.
    /// </summary>
    public const string SizesParameter = "sizes";

    /// <summary>
    /// The query parameter with the lowest key to list or delete, which need not exist.
    /// </summary>
    public const string StartParameter = "start";

    /// <summary>
    /// The query parameter with the lowest key above those to list or delete, which need not exist.
    /// </summary>
    public const string EndParameter = "end";

    /// <summary>
    /// The query parameter that, if <c>true</c>, lists keys in descending order.
    /// </summary>
    public const string ReverseParameter = "reverse";

    /// <summary>
    /// The query parameter that, if <c>false</c>, omits <see cref="KeyPageResponse{TKey}.ChangesFrom"/>, which costs a request to every
    /// member.
    /// </summary>
    public const string ChangesFromParameter = "changesFrom";

    /// <summary>The query parameter that selects the keys of a list by their values, with a filter expression of JSONPath.</summary>
    public const string FilterParameter = "filter";

    /// <summary>The maximum size of a filter, in bytes of UTF-8.</summary>
    public const int MaxFilterSizeBytes = 4 * 1024;

    /// <summary>The query parameter that, if <c>true</c>, makes a list return only the number of its keys.</summary>
    public const string CountParameter = "count";

    /// <summary>The query parameter that, if <c>true</c>, makes a delete by prefix count the keys without deleting them.</summary>
    public const string DryRunParameter = "dryRun";

    /// <summary>The default value of <see cref="LimitParameter"/>.</summary>
    public const int PageLimitDefault = 100;

    /// <summary>The maximum value of <see cref="LimitParameter"/>.</summary>
    public const int MaxPageLimit = 1000;

    /// <summary>
    /// The maximum size of one page, in bytes, when a list includes the values. A key whose values exceed this size is returned on its own
    /// page.
    /// </summary>
    public const int MaxPageSizeBytes = 4 * 1024 * 1024;
}
