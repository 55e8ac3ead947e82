using System.Collections.Immutable;

namespace DaprDynamo.Core.Versioning;

/// <summary>What a client expects of a key when it reads or writes there: a pure rule over the key's record.</summary>
/// <param name="HasValue">Whether the key must have a value, or must have none; null when either will do.</param>
public sealed record Condition(bool? HasValue)
{
    /// <summary>Nothing is expected, so that nobody needs to read the key first.</summary>
    public static readonly Condition None = new(HasValue: null);

    /// <summary>The key was never written, or all its values are deleted.</summary>
    public static readonly Condition NoValue = new(HasValue: false);

    /// <summary>The key has a value, whichever.</summary>
    public static readonly Condition AnyValue = new(HasValue: true);

    /// <summary>The key must have just the values that one of these tags names; none when any will do.</summary>
    public ImmutableArray<RecordTag> OneOf { get; init; } = [];

    /// <summary>The key must not have just the values that one of these tags names.</summary>
    public ImmutableArray<RecordTag> NoneOf { get; init; } = [];

    /// <summary>Whether every record meets the condition.</summary>
    public bool IsAlwaysMet => HasValue is null && OneOf.IsEmpty && NoneOf.IsEmpty;

    /// <summary>Whether the record is what the client expects.</summary>
    public bool IsMetBy(DottedVersionVectorSet record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (HasValue is { } hasValue && hasValue != record.IsLive)
        {
            return false;
        }

        if (OneOf.IsEmpty && NoneOf.IsEmpty)
        {
            return true;
        }

        var tag = RecordTag.Of(record);
        return (OneOf.IsEmpty || (tag is { } named && OneOf.Contains(named))) && !(tag is { } other && NoneOf.Contains(other));
    }
}
