using System.Collections.Immutable;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The transaction of a request. It only references the operations, so that an untraced request builds no list.</summary>
internal sealed class ReceivedTransaction
{
    /// <summary>The limits of <see cref="TransactionDetails.Keys"/>. A rejected key is listed in addition to the size.</summary>
    internal const int MaxKeys = 50;

    /// <inheritdoc cref="MaxKeys"/>
    internal const int MaxKeysSizeBytes = 4096;

    /// <summary>Empty until the transaction has been validated.</summary>
    internal ImmutableArray<TransactionOperation> Operations { get; set; } = [];

    /// <summary>The key whose condition was not met; null for none.</summary>
    internal Key? RejectedKey { get; set; }

    internal TransactionDetails Describe()
    {
        var keys = Operations.GroupBy(static operation => operation.Key).ToList();
        var listed = new List<TransactionKey>(Math.Min(keys.Count, MaxKeys));
        var freeCount = RejectedKey is null ? MaxKeys : MaxKeys - 1;
        var freeSizeBytes = MaxKeysSizeBytes;
        foreach (var ofKey in keys)
        {
            var isRejected = ofKey.Key == RejectedKey;
            freeCount -= isRejected ? 0 : 1;
            freeSizeBytes -= isRejected ? 0 : ofKey.Key.Utf8.Length;
            if (isRejected || (freeCount >= 0 && freeSizeBytes >= 0))
            {
                listed.Add(new(ofKey.Key.ToString(), VerbOf(ofKey)));
            }
        }

        return new(listed, keys.Count - listed.Count) { RejectedKey = RejectedKey?.ToString() };
    }

    private static string VerbOf(IEnumerable<TransactionOperation> ofKey) =>
        ofKey.LastOrDefault(static operation => operation.Verb != TransactionVerb.Check)?.Verb switch
        {
            TransactionVerb.Put => "put",
            TransactionVerb.Patch => "patch",
            TransactionVerb.Delete => "delete",
            TransactionVerb.Get => RequestVerbs.Get,
            _ => "check",
        };
}
