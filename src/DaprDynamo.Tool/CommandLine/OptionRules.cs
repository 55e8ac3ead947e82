using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>Validation rules for options. They run while the command line is parsed, so a rejected command sends no request.</summary>
internal static class OptionRules
{
    /// <summary>Returns whether the user wrote an option or argument. A default value does not count.</summary>
    internal static bool WasSpecified(this CommandResult result, Symbol symbol) => symbol is Option option
        ? result.GetResult(option) is { Implicit: false }
        : result.GetResult((Argument)symbol) is { Tokens.Count: > 0 };

    /// <summary>Rejects a command line that contains both of two options or arguments, because one of them would be ignored.</summary>
    internal static void RejectTogether(this Command command, Symbol first, Symbol second, string message) =>
        command.RejectIf(result => result.WasSpecified(first) && result.WasSpecified(second), message);

    /// <summary>Rejects a command line that meets a condition.</summary>
    internal static void RejectIf(this Command command, Func<CommandResult, bool> isInvalid, string message) =>
        command.Validators.Add(result =>
        {
            if (isInvalid(result))
            {
                result.AddError(message);
            }
        });

    /// <summary>
    /// Makes an option accept only an integer in a range. This also replaces the parser's error message, which would name a .NET type.
    /// </summary>
    internal static Option<T> InRange<T>(this Option<T> option, int min, int max = int.MaxValue)
    {
        var range = max == int.MaxValue
            ? string.Create(CultureInfo.InvariantCulture, $"{min} or more")
            : string.Create(CultureInfo.InvariantCulture, $"{min} to {max}");
        return option.Require(
            text => int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max,
            text => $"{option.Name} must be a whole number ({range}), not '{text}'.");
    }

    /// <summary>
    /// Makes an option accept only printable ASCII without spaces. Use it for opaque values that the user copies from the tool's output,
    /// such as a vector clock.
    /// </summary>
    /// <param name="source">The command that prints valid values.</param>
    internal static Option<string?> RequirePrintableAscii(this Option<string?> option, string source) => option.Require(
        text => !text.Trim().AsSpan().ContainsAnyExceptInRange('!', '~'),
        text => $"'{text}' is not a valid value for {option.Name}. Copy it from the output of '{source}'.");

    /// <summary>Adds a validator to an option, so that a value that fails <paramref name="isValid"/> causes a parse error.</summary>
    internal static Option<T> Require<T>(this Option<T> option, Func<string, bool> isValid, Func<string, string> describe)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !isValid(token.Value))
            {
                result.AddError(describe(token.Value));
            }
        });
        return option;
    }
}
