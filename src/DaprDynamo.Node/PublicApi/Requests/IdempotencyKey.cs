using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Derives the request ID and fingerprint of a linearizable write from its idempotency key. These hashes must never change, because they
/// are stored with the write's outcome, and a retry can reach a node of any release.
/// </summary>
internal static class IdempotencyKey
{
    private const int MaxStackSizeBytes = 512;

    /// <summary>Returns whether an idempotency key is either absent or valid.</summary>
    internal static bool IsValid(StringValues key) => key.Count == 0
        || (key is [{ Length: > 0 and <= KeyApi.MaxIdempotencyKeyLength } text] && !text.AsSpan().ContainsAnyExceptInRange('!', '~'));

    /// <summary>Computes the request ID and fingerprint by which a retry of this write is recognized.</summary>
    /// <param name="idempotencyKey">A valid idempotency key.</param>
    /// <param name="isShared">Whether the idempotency key covers a whole batch. The ID then depends on the write's content too, so
    /// different content counts as a different write rather than as a reuse of the idempotency key.</param>
    /// <param name="write">The write, of which only the key, the condition and the options of a patch are hashed.</param>
    /// <param name="value">The value; null for a delete.</param>
    /// <param name="timeToLive">The <c>ttl</c> as the client sent it; null for none.</param>
    internal static RequestIdentity ComputeRequestIdentity(
        string idempotencyKey, bool isShared, string method, WriteKey write, ReadOnlyMemory<byte>? value, string? timeToLive)
    {
        var options = HashInputFor(method, write.Key, write.Expected) + HashInputForTtl(timeToLive) + HashInputFor(write.Patch);
        var content = Hash(options, seed: value is { } json ? JsonFingerprint.Of(json.Span) : 0);
        var ownId = IdOf(idempotencyKey, write.Key);
        var sharedId = Hash(idempotencyKey, seed: content);
        return new(isShared ? sharedId : ownId, FingerprintOf(content)) { AlternateRequestId = isShared ? ownId : sharedId };
    }

    /// <summary>Computes the request ID and fingerprint of a write that sets several siblings.</summary>
    /// <param name="idempotencyKey">A valid idempotency key.</param>
    /// <param name="write">The write, without its values.</param>
    /// <param name="siblings">The values and their TTLs, as the client sent them.</param>
    internal static RequestIdentity ComputeIdentityOfSiblingsWrite(
        string idempotencyKey, WriteKey write, IReadOnlyList<SiblingItem> siblings)
    {
        // Hash the write as if its only value were an array with one hash for each sibling and its TTL.
        var hashes = siblings.Select(static each => Hash(ExpiryTime.Normalize(each.TimeToLive) ?? "", JsonFingerprint.Of(each.Value.Span)));
        var summary = Encoding.ASCII.GetBytes($"[{string.Join(',', hashes)}]");
        return ComputeRequestIdentity(idempotencyKey, isShared: false, HttpMethods.Put, write, summary, timeToLive: null);
    }

    /// <summary>
    /// Computes the request ID and fingerprint of a transaction. The ID is that of a write to the anchor, so that the same idempotency key
    /// in a transaction with another anchor does not replace this one's receipts.
    /// </summary>
    /// <param name="idempotencyKey">A valid idempotency key.</param>
    /// <param name="timesToLive">The <c>ttl</c> of each operation, as the client sent it; null for none.</param>
    internal static RequestIdentity ComputeIdentityOfTransaction(
        string idempotencyKey, ImmutableArray<TransactionOperation> operations, IEnumerable<string?> timesToLive)
    {
        var content = 0UL;
        foreach (var (operation, ttl) in operations.Zip(timesToLive))
        {
            var options = HashInputFor($"{content} {(int)operation.Verb}", operation.Key, operation.Expected) + HashInputForTtl(ttl);
            content = Hash(options + HashInputFor(operation.Patch), operation.Value.IsEmpty ? 0 : JsonFingerprint.Of(operation.Value.Span));
        }

        return new(IdOf(idempotencyKey, TransactionPlan.AnchorOf(operations)), FingerprintOf(content));
    }

    /// <summary>Computes a distinct request ID for one of several identical writes that share the idempotency key of their batch.</summary>
    /// <param name="shared">The request ID and fingerprint that the identical writes have in common.</param>
    /// <param name="index">This write's position among the identical writes, from 0.</param>
    /// <param name="count">The number of identical writes.</param>
    internal static RequestIdentity ComputeIdentityOfDuplicateWrite(RequestIdentity shared, int index, int count)
    {
        var id = Hash(FormattableString.Invariant($"{index} of {count}"), seed: shared.Id);
        var fingerprint = FingerprintOf(Hash(FormattableString.Invariant($"{count}"), seed: shared.Id));

        // Keep the shared ID too, so that a retry with a different number of identical writes is detected.
        return shared with { Id = id, Fingerprint = fingerprint, IdenticalOperationsGroupId = shared.Id };
    }

    /// <summary>Returns the TTLs as the client sent them, because their expiry differs with each retry; null for none.</summary>
    internal static string? DescribeExpiry(OperationOptions options) => options.InitialTimeToLive is { } initial
        ? $"{ExpiryTime.Normalize(options.TimeToLive)},{ExpiryTime.Normalize(initial)}"
        : ExpiryTime.Normalize(options.TimeToLive);

    private static ulong IdOf(string idempotencyKey, Key key)
    {
        DefaultInterpolatedStringHandler text = $"{idempotencyKey} {key.RingPosition:x16}";
        var id = Hash(text.Text, seed: 0);
        text.Clear();
        return id;
    }

    /// <summary>Joins the hashed fields with spaces. The result is unambiguous, because no field contains a space.</summary>
    private static string HashInputFor(string verb, Key key, Condition expected) =>
        $"{verb} {key.RingPosition:x16} {HashInputFor(expected.Requirement)} "
        + $"{HashInputFor(expected.IfMatchTags)} {HashInputFor(expected.IfNoneMatchTags)} ";

    private static string HashInputFor(ImmutableArray<RecordTag> tags) => tags.IsEmpty ? "" : string.Join(',', tags);

    private static string HashInputFor(Patch? patch) => patch is null ? "" : $"patch={(int)patch.Format},{patch.MayCreate} ";

    private static string HashInputForTtl(string? timeToLive) => timeToLive is null ? "" : $"ttl={Uri.EscapeDataString(timeToLive)} ";

    /// <summary>
    /// Returns the text that is hashed into a write's request ID for its requirement that the key exist or not exist. The text must be the
    /// same in every release, so it does not use the enum's names.
    /// </summary>
    private static string HashInputFor(ValueRequirement requirement) => requirement switch
    {
        ValueRequirement.Present => "True",
        ValueRequirement.Absent => "False",
        _ => "",
    };

    /// <summary>Hashes the text. Never returns 0, which means "no request ID".</summary>
    private static ulong Hash(ReadOnlySpan<char> text, ulong seed)
    {
        var ascii = text.Length <= MaxStackSizeBytes ? stackalloc byte[text.Length] : new byte[text.Length];
        var sizeBytes = Encoding.ASCII.GetBytes(text, ascii);
        return Math.Max(1, XxHash3.HashToUInt64(ascii[..sizeBytes], (long)seed));
    }

    private static uint FingerprintOf(ulong hash) => Math.Max(1, (uint)hash);
}
