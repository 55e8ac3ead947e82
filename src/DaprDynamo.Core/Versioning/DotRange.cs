namespace DaprDynamo.Core.Versioning;

/// <summary>A range of consecutive dots of one actor.</summary>
/// <param name="First">The first counter, at least 1.</param>
/// <param name="Last">The last counter, inclusive.</param>
public readonly record struct DotRange(Actor Actor, ulong First, ulong Last)
{
    /// <summary>Creates a range that contains one dot.</summary>
    public DotRange(Dot dot)
        : this(dot.Actor, dot.Counter, dot.Counter)
    {
    }

    /// <summary>Whether the range contains a dot.</summary>
    public bool Contains(Dot dot) => Actor == dot.Actor && First <= dot.Counter && dot.Counter <= Last;

    /// <summary>
    /// Returns the ranges that remain if one of this range's dots is removed: two if the dot was in the middle, and none if it was the only
    /// dot.
    /// </summary>
    internal DotRange[] Without(Dot dot) => (dot.Counter > First, dot.Counter < Last) switch
    {
        (true, true) => [this with { Last = dot.Counter - 1 }, this with { First = dot.Counter + 1 }],
        (true, false) => [this with { Last = dot.Counter - 1 }],
        (false, true) => [this with { First = dot.Counter + 1 }],
        (false, false) => [],
    };

    /// <summary>Formats the range for logs and the portal.</summary>
    public override string ToString() => First == Last
        ? new Dot(Actor, Last).ToString()
        : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Actor}:{First}-{Last}");
}
