using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Checks that no linearizable write undoes an acknowledged renewal or delete without a clock, and that neither takes effect twice. A
/// request is excused only if its node has executed it as a quorum write, and faults may have hidden the majority from that node.
/// </summary>
/// <param name="history">The requests on the <see cref="Session"/> keys, in the order of their numbers, from 1.</param>
/// <param name="stored">The values that any disk has stored in a record, each with its earliest expiry.</param>
internal sealed class DeletesAndRenewalsAreOrdered(IReadOnlyList<TransactionEntry> history, ILookup<Key, Session> stored)
{
    internal const string UndoneDelete = "a delete was undone";
    internal const string UndoneRenewal = "a renewal was undone";

    internal static bool IsJudged(TransactionEntry entry) =>
        entry is { QuorumOperation.Route: OperationRoute.OrderedIfHealthy, Result.Outcome: { } outcome }
        && (outcome.IsOrdered || entry.HadHealthyMajority);

    internal IEnumerable<string> Check() => Session.Keys.SelectMany(key => CheckKey(key).Select(violation => $"{violation} Key: '{key}'."));

    private static bool IsDelete(TransactionEntry entry) => entry.QuorumOperation?.Verb == Verb.Delete;

    private static bool IsQuorumWrite(TransactionEntry entry) => entry is { QuorumOperation: not null, Result.Outcome.IsOrdered: false };

    /// <summary>A delete that has found no value has a successful result, but no effect.</summary>
    private static bool MayHaveWritten(TransactionEntry entry) =>
        entry is { HasWrites: true, IsCertainlyNotApplied: false, Result: not { Outcome.Status: OperationStatus.Found } };

    private IEnumerable<string> CheckKey(Key key)
    {
        var requests = history.Where(entry => entry.Transaction.Operations.Any(operation => operation.Key == key)).ToList();
        var written = stored[key].Select(session => new Observation(history[session.Writers[^1] - 1], session));
        var read =
            from entry in requests
            where entry is { HasWrites: false, HasSucceeded: true, QuorumOperation: null }
            from value in entry.Result!.Records[key].Siblings
            select new Observation(entry, Session.Of(value));
        var observations = written.Concat(read).ToList();
        var judged = requests.FindAll(IsJudged);
        return
        [
            .. judged.Where(IsDelete).SelectMany(delete => CheckDelete(delete, observations)),
            .. judged.Where(entry => !IsDelete(entry)).SelectMany(renewal => CheckRenewal(key, renewal, observations)),
            .. judged.Where(entry => !IsDelete(entry)).SelectMany(renewal => CheckNoLaterValueIsRenewed(renewal, observations)),
            .. CheckNothingIsDeletedTwice(key, requests),
        ];
    }

    private IEnumerable<string> CheckDelete(TransactionEntry delete, List<Observation> observations) =>
        from later in observations
        where delete.CompletedAt < later.Entry.InvokedAt
        where later.Session.Writers.Select(writer => history[writer - 1]).Any(write => IsVisibleBefore(write, delete))
        select $"{UndoneDelete}: {later.Entry} has found {later.Session} after {delete}.";

    /// <summary>The expiry shows that the value has not been replaced since an earlier request, so the renewal has applied to it.</summary>
    private IEnumerable<string> CheckRenewal(Key key, TransactionEntry renewal, List<Observation> observations) =>
        from later in observations
        where renewal.CompletedAt < later.Entry.InvokedAt && renewal.Result!.Records[key].IsLive
        where IsVisibleBefore(history[later.Session.ExpirySetter - 1], renewal)
        select $"{UndoneRenewal}: {later.Entry} has found {later.Session} after {renewal}.";

    /// <summary>Only a put that keeps the expiry may carry a renewal over into a new value.</summary>
    private IEnumerable<string> CheckNoLaterValueIsRenewed(TransactionEntry renewal, List<Observation> observations) =>
        from later in observations
        let first = history[later.Session.Writers[0] - 1]
        where later.Session.ExpirySetter == renewal.Number && renewal.CompletedAt < first.InvokedAt
        where first.Transaction.Operations[0] is not { Verb: TransactionVerb.Put, KeepsExpiry: true }
        select $"{renewal} has extended the later value {later.Session}.";

    /// <summary>A majority can miss a create or a renewal that ran as a quorum write, so that counts only on a healthy cluster.</summary>
    private static bool IsVisibleBefore(TransactionEntry earlier, TransactionEntry later) =>
        earlier.CompletedAt < later.InvokedAt && (!IsQuorumWrite(earlier) || (earlier.HadHealthyMajority && later.HadHealthyMajority));

    /// <summary>A patch starts a new value only on an absent key, so each such start after the first needs a delete of its own.</summary>
    private IEnumerable<string> CheckNothingIsDeletedTwice(Key key, List<TransactionEntry> requests)
    {
        var startCount = stored[key].Select(session => history[session.Writers[0] - 1]).DistinctBy(first => first.Number)
            .Count(first => first.Transaction.Operations[0].Verb == TransactionVerb.Patch);
        var deleteCount = requests.Count(entry => IsDelete(entry) && MayHaveWritten(entry));
        return startCount > deleteCount + 1 ? [$"patches have started a new value {startCount} times, after {deleteCount} deletes."] : [];
    }

    /// <summary>A value that a request has written or read.</summary>
    private sealed record Observation(TransactionEntry Entry, Session Session);
}
