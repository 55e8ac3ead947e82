namespace DaprDynamo.Tool.Output;

/// <summary>Describes the result that each command prints with <c>--json</c>, for the command's help.</summary>
internal static class JsonResults
{
    private const string KeyOutput = """{"key","values":[...],"clock","etag","expiresAt"}""";

    private const string Workflow =
        """{"app","namespace","id","name","status","startedAt","endedAt","durationMs","continuedAsNew","parent"}""";

    private const string Notes = "A property that is unknown or does not apply is null. Later releases may add properties.";

    /// <param name="command">The command's name, after that of its parent.</param>
    /// <returns>Null if the command has no <c>--json</c> option.</returns>
    internal static string? Describe(string command) =>
        ShapeOf(command) is { } shape ? $"Result with --json:\n  {shape.ReplaceLineEndings("\n  ")}\n  {Notes}" : null;

    private static string? ShapeOf(string command) => command switch
    {
        "get" => $"{KeyOutput}\n'values' is empty if the key has no value, and has several entries if there are siblings.",
        "put" => $"{KeyOutput}, which is the key's current state, plus \"written\".",
        "increment" or "patch" => """
            {"written","key","incremented":[...],"values":[...],"etag","expiresAt","reason","patchOperation"}
            'values' can be null after a retry. If nothing was written, 'reason' is below-min, test-failed, not-found or the like.
            """,
        "delete" => """
            {"key","deleted"}, plus "wouldDelete" with --dry-run. With --prefix: {"prefix","start","end","count","deleted"}
            """,
        "list" => $$"""
            ["key",...]
            With --values: [{{KeyOutput}},...]
            With --delimiter: [{"name":"cart/","isFolder":true},...]
            With --count: {"count"}
            """,
        "index add" or "index remove" => """{"message"}""",
        "index list" => """[{"prefix","path","pendingNodes"},...]. 'pendingNodes' is empty once every node has built the index.""",
        "du" => """
            {"prefix","keys","bytes","folders":[{"name","depth","keys","bytes"}],"omittedFolders","largestKeys":[{"key","bytes"}]}
            Both lists start with the largest. A folder includes its subfolders.
            """,
        "watch" => """One line per change: {"key","change","etag","position"}. 'change' is created, updated, deleted or expired.""",
        "workflows list" => $"""
            [{Workflow},...]
            'status' is one of the values of --status, canceled, or unfinished if a list cannot tell running from suspended.
            """,
        "workflows purge" => $$"""{"examined","removed"}. With --dry-run: [{{Workflow}},...]""",
        "workflows reschedule" => """One line per unfinished instance: {"id","steps","resume","problem"}""",
        "workflows show" => $$"""
            {{Workflow}}, plus
            {"input","output","customStatus","failure":{"type","message","stackTrace","cause"},"waitsFor":[{"text","until"}],"warning",
            "events","steps":[{"kind","name","state","startedAt","endedAt","dueAt","child","error","firstEvent","lastEvent"}]}
            'input', 'output' and 'customStatus' are strings, as in Dapr's API. 'parent' and 'child' are {"app","namespace","id"}.
            """,
        "backup" => """
            {"file","keys","prefix","startedAt","degraded","warnings","oversizedKeys","clusterId","kept","pruned",
             "consistentAt","notConsistentReason","pauseMs"}
            With --follow, one line for each saved file: {"file","increment","keys","consistentAt","degraded"}
            """,
        "verify" => """
            {"file","state","startedAt","clusterId","prefix","keys","warnings","damage","consistentAt","notConsistentReason","moments"}
            'state' is complete, degraded or damaged. 'moments' are those that the selected chain can restore.
            """,
        "restore" => """
            {"written","replaced","existing","expired","rejected","dryRun","damage","backup":{"keys","prefix","startedAt","warnings"},
            "unchanged","deleted","locks","consistentAt"}
            Only a dry run counts 'replaced'. 'locks' are left alone. 'consistentAt' is the moment for a later --since.
            """,
        "export" => """{"file","keys","prefix","format","oversizedKeys"}""",
        "import" => """
            {"written","replaced","existing","expired","rejected","invalid","dryRun","format","problems":[{"line","item","text"}],"notes"}
            'problems' has the first 100.
            """,
        "status" => """
            {"health","effect","problems":[{"kind","severity","title","nodeIds","detail","impact","remedy","condition",
              "steps":[{"text","command"},...]},...]}
            'health' is Healthy, Degraded, AtRisk, Unavailable or Unreachable. 'severity' is Info, Warning, Critical or Outage.
            """,
        "members" => """
            [{"node","state","answers","zone","address","removed","ready","disk","canRollBack","configuredZone","survivesZoneLoss",
              "diskUsedPercent","condition","waitsToLeave"},...]
            """,
        "ok-to-stop" => """
            {"nodeId","stop":{"verdict","partitionsAtRisk","reasons","needsMoreNodes"},"loseDisk":{...}}
            'verdict' is Safe, Unsafe or Unknown.
            """,
        "join" or "leave" or "rebalance" => """{"change","node","address"}""",
        "remove" => """{"change","node","address","partitions","partitionsAtRisk","partitionsLost"}""",
        "tokens" => """[{"setting","fingerprint","nodes","idleSeconds","lastCaller","openConnections"},...]""",
        "lost-records" => """[{"nodeId","total","unacknowledged","keys"},...], as they were before any acknowledgement.""",
        "recover" => """{"lost","survivors","partitions","partitionsAtRisk","partitionsLost"}""",
        "bench" => """
            {"seconds","connections","reads":{"count","failed","perSecond","p50Ms","p90Ms","p99Ms","p999Ms","maxMs"},"writes":{...},
            "firstFailure"}
            """,
        "config" or "config set" or "config unset" => """{"file","address","hasApiToken","hasClusterToken"}""",
        _ => null,
    };
}
