using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>The parsed <c>If-Match</c> and <c>If-None-Match</c> headers of a request (RFC 9110, section 13.1).</summary>
/// <param name="Match">The condition of <c>If-Match</c>; null if the header is absent.</param>
/// <param name="NoneMatch">The condition of <c>If-None-Match</c>; null if the header is absent.</param>
internal readonly record struct Preconditions(Condition? Match, Condition? NoneMatch)
{
    /// <summary>
    /// An ETag that matches no stored record. It is used if <c>If-Match</c> lists only weak or unrecognized ETags, because dropping those
    /// would leave an empty list, which means "no condition".
    /// </summary>
    private static RecordTag UnmatchableTag => default;

    /// <summary>Whether the request has at least one of the headers.</summary>
    internal bool HasAnyCondition => Match is not null || NoneMatch is not null;

    /// <summary>Whether <c>If-Match</c> contains a weak ETag, which never matches. The error message then explains this.</summary>
    internal bool HasWeakETagInIfMatch { get; private init; }

    /// <summary>Parses the <c>If-Match</c> and <c>If-None-Match</c> headers.</summary>
    /// <returns>False if either header is malformed.</returns>
    internal static bool TryRead(StringValues match, StringValues noneMatch, out Preconditions conditions)
    {
        conditions = default;
        if (match.Count == 0 && noneMatch.Count == 0)
        {
            return true;
        }

        if (!TryReadTags(match, out var wanted) || !TryReadTags(noneMatch, out var unwanted))
        {
            return false;
        }

        conditions = new(
            match.Count == 0 ? null : ToIfMatchCondition(wanted), noneMatch.Count == 0 ? null : ToIfNoneMatchCondition(unwanted))
        {
            HasWeakETagInIfMatch = wanted.Any(static tag => tag.IsWeak),
        };
        return true;
    }

    internal bool AreMetBy(DottedVersionVectorSet record) => Match?.IsMetBy(record) != false && NoneMatch?.IsMetBy(record) != false;

    /// <summary>Combines both headers with the condition that a write's HTTP method implies.</summary>
    /// <param name="method">The condition that the method implies.</param>
    /// <returns>Null if the conditions contradict each other.</returns>
    internal Condition? CombineWith(Condition method)
    {
        // Any If-Match, with tags or with "*", requires that the key has a value.
        var mustHaveValue = method.Requirement == ValueRequirement.Present || Match is not null;
        var mustHaveNone = method.Requirement == ValueRequirement.Absent || NoneMatch?.Requirement == ValueRequirement.Absent;
        if (mustHaveNone)
        {
            return mustHaveValue ? null : Condition.NoValue;
        }

        var requirement = mustHaveValue ? ValueRequirement.Present : ValueRequirement.None;
        return HasAnyCondition
            ? new Condition(requirement) { IfMatchTags = Match?.IfMatchTags ?? [], IfNoneMatchTags = NoneMatch?.IfNoneMatchTags ?? [] }
            : method;
    }

    private static Condition ToIfMatchCondition(IList<EntityTagHeaderValue> tags)
    {
        if (IsWildcard(tags))
        {
            return Condition.AnyValue;
        }

        var strongTags = ParseRecordTags(tags, includesWeak: false);
        return Condition.None with { IfMatchTags = strongTags.IsEmpty ? [UnmatchableTag] : strongTags };
    }

    private static Condition ToIfNoneMatchCondition(IList<EntityTagHeaderValue> tags) =>
        IsWildcard(tags) ? Condition.NoValue : Condition.None with { IfNoneMatchTags = ParseRecordTags(tags, includesWeak: true) };

    private static bool TryReadTags(StringValues header, out IList<EntityTagHeaderValue> tags)
    {
        tags = Array.Empty<EntityTagHeaderValue>();
        return header.Count == 0
            || (EntityTagHeaderValue.TryParseStrictList(header!, out tags!)
                && (tags.Count == 1 || !tags.Contains(EntityTagHeaderValue.Any)));
    }

    private static bool IsWildcard(IList<EntityTagHeaderValue> tags) => tags is [var only] && only.Equals(EntityTagHeaderValue.Any);

    /// <summary>
    /// Converts HTTP ETags to the engine's <see cref="RecordTag"/> values. An ETag that is not in this store's format cannot match any key,
    /// and is dropped.
    /// </summary>
    private static ImmutableArray<RecordTag> ParseRecordTags(IList<EntityTagHeaderValue> tags, bool includesWeak)
    {
        var records = ImmutableArray.CreateBuilder<RecordTag>(tags.Count);
        foreach (var tag in tags)
        {
            if ((includesWeak || !tag.IsWeak) && RecordTag.TryParse(tag.Tag.AsSpan().Trim('"'), out var record))
            {
                records.Add(record);
            }
        }

        return records.DrainToImmutable();
    }
}
