using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Traces;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>Builds the events of HTTP requests that are not the execution of one key operation.</summary>
internal static class WholeRequests
{
    internal static RequestEvent Of(string operation, int status = 200, string key = "") => TestRequests.Put(10) with
    {
        Operation = operation,
        Verb = operation,
        Key = key,
        Caller = "shop",
        HttpStatus = status,
        Status = RequestStatus.Unknown,
        IsFailure = status >= 500,
        Replicas = 0,
    };

    /// <summary>Builds a batch that node-1 received. It forwarded the writes of the keys b and c to node-2.</summary>
    internal static RequestEvent Batch() => Of("batch") with { Rows = [Row("a", "node-1"), Row("b", "node-2"), Row("c", "node-2")] };

    /// <summary>Builds a committed transaction that checks its anchor a, puts b and deletes c.</summary>
    internal static RequestEvent Transaction() => TestRequests.Put(10) with
    {
        Operation = "batch",
        Key = "a",
        IsDecided = true,
        IsTransaction = true,
        HttpStatus = 200,
        Transaction = new([new("a", "check"), new("b", "put"), new("c", "delete")], OmittedKeys: 0),
    };

    /// <summary>Builds a <see cref="Transaction"/> that the condition on c has rejected.</summary>
    internal static RequestEvent RejectedTransaction() => Transaction() with
    {
        Status = RequestStatus.ConditionFailed,
        HttpStatus = 412,
        Transaction = Transaction().Transaction! with { RejectedKey = "c" },
    };

    /// <summary>Builds node-2's report of one write of <see cref="Batch"/>.</summary>
    internal static RequestEvent Coordination(string key) => Row(key, "node-2") with { IsForwarded = true };

    private static RequestEvent Row(string key, string coordinator) => TestRequests.Put(2) with { Key = key, Coordinator = coordinator };
}
