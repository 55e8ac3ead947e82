using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>
/// Finds command-line mistakes that System.CommandLine accepts silently. That parser treats an unknown option as a key or a value, ignores
/// an option of the root command that precedes a subcommand, and accepts empty values.
/// </summary>
/// <param name="args">The arguments, as the shell passed them.</param>
/// <param name="parsed">The result of parsing them.</param>
internal sealed partial class CommandLineCheck(IReadOnlyList<string> args, ParseResult parsed)
{
    private const string EndOfOptions = "--";

    // The names of the arguments and options that accept an empty string. For "prefix" it means all keys, for "value" an empty text, for
    // --after the first page, and for the token options no token.
    private static readonly string[] NamesThatAllowEmptyValue = ["prefix", "value", "--after", "--api-token", "--cluster-token"];

    private Command Command => parsed.CommandResult.Command;

    private Command Root => parsed.RootCommandResult.Command;

    private IEnumerable<Option> OptionsOfCurrentCommand => Command.Options.Union(Root.Options.Where(option => option.Recursive));

    /// <summary>
    /// Matches an argument that looks like an option: one or two hyphens followed by a name. Negative numbers and text such as "- item" or
    /// "-----BEGIN" do not match.
    /// </summary>
    [GeneratedRegex(@"^(?<name>--?[A-Za-z][\w-]*)([=:]|$)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OptionSyntax { get; }

    /// <summary>Like <see cref="OptionSyntax"/>, but also with typographic dashes, or with white space around the name.</summary>
    [GeneratedRegex(
        @"^\s*(?<dashes>[\p{Pd}\u2212]{1,2})(?<word>[A-Za-z][\w-]*)([=:\s]|$)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex LooseOptionSyntax { get; }

    /// <summary>Returns a message that describes the first mistake; null if there is none.</summary>
    internal string? FindMistake() => FindOptionParsedAsValue()
        ?? FindUnknownOption()
        ?? FindMalformedOption()
        ?? FindMisplacedOption()
        ?? FindMisspelledCommand()
        ?? FindEmptyValue()
        ?? FindAmbiguousBoolean();

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    private static bool IsFlag(Option option) => option.Arity.MinimumNumberOfValues == 0;

    private static IEnumerable<(string Path, Command Command)> Descendants(Command parent) => parent.Subcommands.SelectMany(child =>
        Descendants(child).Select(below => ($"{child.Name} {below.Path}", below.Command)).Prepend((child.Name, child)));

    private Option? FindOptionOfCurrentCommand(string name) =>
        OptionsOfCurrentCommand.FirstOrDefault(option => NamesOf(option).Contains(name, StringComparer.Ordinal));

    /// <summary>
    /// Finds an option that the parser took as the value of the preceding option. For example, in <c>delete k --api-token $UNSET
    /// --dry-run</c>, "--dry-run" becomes the token, and the command would really delete the key.
    /// </summary>
    private string? FindOptionParsedAsValue()
    {
        var options = args.TakeWhile(arg => arg != EndOfOptions).ToList();
        return options.Zip(options.Skip(1))
            .Where(pair => FindOptionOfCurrentCommand(pair.First) is { } option && !IsFlag(option))
            .Select(pair => (Option: pair.First, Next: OptionSyntax.Match(pair.Second).Groups["name"].Value))
            .Where(pair => FindOptionOfCurrentCommand(pair.Next) is not null)
            .Select(pair => $"{pair.Option} needs a value, but is followed by the option {pair.Next}. "
                + $"If that is the value, write {pair.Option}={pair.Next}.")
            .FirstOrDefault();
    }

    private string? FindUnknownOption()
    {
        Option? previous = null;
        foreach (var arg in args.TakeWhile(arg => arg != EndOfOptions))
        {
            var isOptionValue = previous is not null && !IsFlag(previous);
            previous = FindOptionOfCurrentCommand(arg);
            var match = OptionSyntax.Match(arg);
            var name = match.Groups["name"].Value;
            if (!match.Success || FindOptionOfCurrentCommand(name) is not null)
            {
                continue;
            }

            // The argument looks like an option but is unknown, so look for a real option with a similar name. If the argument is the value
            // of the preceding option, report it only when such a similar name exists, because valid values, such as tokens, may start with
            // a hyphen.
            var suggestion = EditDistance.FindClosest(name, OptionsOfCurrentCommand.Select(option => option.Name));
            if (!isOptionValue || suggestion is not null)
            {
                return DescribeOptionOfOtherCommand(name) ?? DescribeUnknownOption(name, suggestion);
            }
        }

        return null;
    }

    /// <summary>
    /// Finds a malformed option that the parser would mistake for a key or a value. The option may have a typographic dash from a word
    /// processor, be quoted together with its value, or end with the carriage return of a script that was saved on Windows.
    /// </summary>
    private string? FindMalformedOption()
    {
        foreach (var arg in args.TakeWhile(arg => arg != EndOfOptions).Where(arg => !OptionSyntax.IsMatch(arg)))
        {
            var match = LooseOptionSyntax.Match(arg);
            var name = $"--{match.Groups["word"].Value}";
            if (FindOptionOfCurrentCommand(name) is null)
            {
                continue;
            }

            // Do not report an argument as a mistyped option if it starts with a single hyphen, such as "-text and more", because it may be
            // ordinary text.
            var dashes = match.Groups["dashes"].Value;
            if (dashes == "-")
            {
                continue;
            }

            var cause = dashes == "--"
                ? "its argument also contains white space. Check the quotation marks, and save scripts with LF line endings"
                : "it starts with a typographic dash instead of two hyphens";
            return $"{name} is not recognized, because {cause}. To pass this text as a key or value, put '--' before it.";
        }

        return null;
    }

    private string DescribeUnknownOption(string name, string? suggestion)
    {
        var correction = suggestion is null ? "" : $" Did you mean '{suggestion}'?";
        var escape = Command.Arguments.Count == 0 ? "" : " To pass an argument that starts with '-', put '--' before it.";
        return $"Unknown option '{name}'.{correction}{escape}";
    }

    /// <summary>Describes an option that belongs to other commands than the one being run.</summary>
    /// <returns>A message that lists the commands that have the option; null if no command has it.</returns>
    private string? DescribeOptionOfOtherCommand(string name)
    {
        var owners = Descendants(Root)
            .Where(other => other.Command.Options.SelectMany(NamesOf).Contains(name, StringComparer.Ordinal))
            .Select(other => $"'{other.Path}'")
            .ToList();
        return owners.Count == 0 ? null : $"{name} applies only to {string.Join(", ", owners)}.";
    }

    /// <summary>Finds a subcommand's option that the user wrote before the subcommand's name, where the parser does not apply it.</summary>
    private string? FindMisplacedOption()
    {
        var misplaced = parsed.UnmatchedTokens.FirstOrDefault(token => FindOptionOfCurrentCommand(token) is not null);
        var isAfterEndOfOptions = args.SkipWhile(arg => arg != EndOfOptions).Contains(misplaced, StringComparer.Ordinal);
        return misplaced is null || isAfterEndOfOptions ? null : $"Write {misplaced} after '{Command.Name}'.";
    }

    private string? FindMisspelledCommand() =>
        parsed.UnmatchedTokens is [var word, ..]
            && EditDistance.FindClosest(word, Command.Subcommands.Select(child => child.Name)) is { } name
            ? $"Unknown command '{word}'. Did you mean '{name}'?"
            : null;

    /// <summary>
    /// Finds an option or argument whose value is empty, which usually comes from an unset shell variable. Treating it as absent would
    /// silently drop a condition or an expiry.
    /// </summary>
    private string? FindEmptyValue()
    {
        // Reject "--name=" without a value, because the parser would take the next argument as its value.
        var dangling = args.TakeWhile(arg => arg != EndOfOptions)
            .FirstOrDefault(arg => arg is [.. var name, '=' or ':'] && FindOptionOfCurrentCommand(name) is not null);
        if (dangling is not null)
        {
            return $"'{dangling}' needs a value.";
        }

        var empty = Command.Options.Concat<Symbol>(Command.Arguments)
            .Where(symbol => !NamesThatAllowEmptyValue.Contains(symbol.Name, StringComparer.Ordinal))
            .FirstOrDefault(symbol => parsed.GetResult(symbol)?.Tokens.Any(static token => token.Value.Length == 0) == true);
        return empty switch
        {
            null => null,
            Option => $"{empty.Name} cannot be empty.",
            _ => $"The {empty.Name} cannot be empty.",
        };
    }

    /// <summary>
    /// Finds a "true" or "false" after a flag that may have been meant as the value to store. In <c>put k --overwrite true</c>, the parser
    /// assigns "true" to the flag, and the command would then read the value from standard input.
    /// </summary>
    private string? FindAmbiguousBoolean()
    {
        var value = Command.Arguments.FirstOrDefault(argument => argument.Name == "value");
        var hasFile = FindOptionOfCurrentCommand("--file") is { } file && parsed.GetResult(file) is not null;
        if (value is null || hasFile || parsed.GetResult(value) is ArgumentResult { Tokens.Count: > 0 })
        {
            return null;
        }

        return args.Zip(args.Skip(1))
            .Where(pair => FindOptionOfCurrentCommand(pair.First) is { } option && IsFlag(option) && bool.TryParse(pair.Second, out _))
            .Select(pair => $"'{pair.First} {pair.Second}' is ambiguous. If '{pair.Second}' is the value, write it before {pair.First}.")
            .FirstOrDefault();
    }
}
