namespace DaprDynamo.Client.Filters;

/// <summary>A part of a filter. It gets parentheses only where it needs them, because a node limits their depth.</summary>
internal readonly record struct FilterText(string Text, bool IsDisjunction = false)
{
    internal static FilterText Always { get; } = new("@");

    internal static FilterText Never { get; } = new("!@");

    private string AsFactor => IsDisjunction ? $"({Text})" : Text;

    internal FilterText And(FilterText other) => this switch
    {
        _ when this == Always || other == Never => other,
        _ when this == Never || other == Always => this,
        _ => new($"{AsFactor} && {other.AsFactor}"),
    };

    internal FilterText Or(FilterText other) => this switch
    {
        _ when this == Never || other == Always => other,
        _ when this == Always || other == Never => this,
        _ => new($"{Text} || {other.Text}", IsDisjunction: true),
    };

    internal FilterText Not() => this switch
    {
        _ when this == Always => Never,
        _ when this == Never => Always,
        _ => new($"!({Text})"),
    };
}
