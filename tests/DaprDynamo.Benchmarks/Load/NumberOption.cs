using System.CommandLine;
using System.Globalization;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>Creates an option of a benchmark that takes a whole number with a minimum.</summary>
internal static class NumberOption
{
    public static Option<int> Create(string name, string description, int defaultValue, int min)
    {
        Option<int> option = new(name) { Description = description, DefaultValueFactory = _ => defaultValue };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, CultureInfo.InvariantCulture, out var value) && value < min)
            {
                result.AddError(Invariant($"{name} must be at least {min}."));
            }
        });
        return option;
    }
}
