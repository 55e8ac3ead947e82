using System.Net;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>An entry and the state of the attempts to write it.</summary>
internal sealed class PendingEntry(Entry entry)
{
    internal static readonly WriteReport WrittenKey = new() { Written = 1 };
    internal static readonly WriteReport ExistingKey = new() { Existing = 1 };
    internal static readonly WriteReport UnchangedKey = new() { Unchanged = 1 };
    internal static readonly WriteReport DeletedKey = new() { Deleted = 1 };

    internal Entry Entry => entry;

    /// <summary>Whether an attempt has failed with an unknown outcome.</summary>
    internal bool MayHaveBeenWritten { get; set; }

    /// <summary>Whether the entry must not replace a value, even if the transfer overwrites.</summary>
    internal bool OnlyCreates { get; set; }

    /// <summary>The values that had not expired when the latest attempt began.</summary>
    internal List<EntryValue> LiveValues { get; set; } = [];

    /// <summary>The outcome of a successful overwrite; null while the entry has yet to be compared with the key's current values.</summary>
    internal WriteReport? OutcomeIfOverwritten { get; set; }

    /// <summary>The final outcome, as a report of one entry; null while the entry needs another attempt.</summary>
    internal WriteReport? Outcome { get; set; }

    /// <summary>Why the latest attempt failed.</summary>
    internal DaprDynamoException? Failure { get; set; }

    internal void Reject(string reason) => Outcome = WriteReport.Of(new Rejection(entry.Key, entry.Line, reason));

    internal void Fail(DaprDynamoException failure)
    {
        Failure = failure;
        MayHaveBeenWritten |= failure.Outcome != OperationOutcome.NotApplied;
    }

    /// <summary>Gives the entry an outcome if the failure concerns only this entry, so that the others are still written.</summary>
    internal void ApplyFailure(DaprDynamoException failure)
    {
        switch (failure.Status)
        {
            case HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnsupportedMediaType:
                Reject(failure.Message);
                break;

            // The client reports a create of an existing key as a failure if the key's values did not fit in the batch's response.
            case HttpStatusCode.PreconditionFailed:
            case HttpStatusCode.Conflict when failure.ProblemType == ProblemTypes.AlreadyExists:
                Outcome = ExistingKey;
                break;
            default:
                Fail(failure);
                break;
        }
    }

    /// <summary>Classifies the result of a create. A key that an earlier attempt has created counts as written.</summary>
    internal WriteReport OutcomeOf(CreateResult<RawJson> result)
    {
        var isOwnWrite = MayHaveBeenWritten && result.Current.Siblings.ToHashSet().SetEquals(LiveValues.Select(value => value.Json));
        return result.Created || isOwnWrite ? WrittenKey : ExistingKey;
    }
}
