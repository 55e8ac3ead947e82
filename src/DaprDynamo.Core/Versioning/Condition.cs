using System.Collections.Immutable;

namespace DaprDynamo.Core.Versioning;

/// <summary>The precondition of a conditional read or write, evaluated against the key's record.</summary>
/// <param name="Requirement">Whether the key must have a value, or must have none.</param>
public sealed record Condition(ValueRequirement Requirement)
{
    /// <summary>The empty precondition, which every record meets. A write with it does not have to read the key first.</summary>
    public static readonly Condition None = new(ValueRequirement.None);

    /// <summary>Requires that the key was never written, or that all its values are deleted.</summary>
    public static readonly Condition NoValue = new(ValueRequirement.Absent);

    /// <summary>Requires that the key has a value.</summary>
    public static readonly Condition AnyValue = new(ValueRequirement.Present);

    /// <summary>The key's ETag must be one of these (<c>If-Match</c>). Empty for no restriction.</summary>
    public ImmutableArray<RecordTag> IfMatchTags { get; init; } = [];

    /// <summary>The key's ETag must not be one of these (<c>If-None-Match</c>).</summary>
    public ImmutableArray<RecordTag> IfNoneMatchTags { get; init; } = [];

    /// <summary>Whether every record meets the condition.</summary>
    public bool IsAlwaysMet => Requirement == ValueRequirement.None && IfMatchTags.IsEmpty && IfNoneMatchTags.IsEmpty;

    /// <summary>Whether a record meets the condition.</summary>
    public bool IsMetBy(DottedVersionVectorSet record)
    {
        if ((Requirement == ValueRequirement.Present && !record.IsLive) || (Requirement == ValueRequirement.Absent && record.IsLive))
        {
            return false;
        }

        if (IfMatchTags.IsEmpty && IfNoneMatchTags.IsEmpty)
        {
            return true;
        }

        if (RecordTag.Of(record) is not { } tag)
        {
            // A key without a value has no ETag. It therefore fails any If-Match condition, and passes any If-None-Match condition.
            return IfMatchTags.IsEmpty;
        }

        return (IfMatchTags.IsEmpty || IfMatchTags.Contains(tag)) && !IfNoneMatchTags.Contains(tag);
    }
}
