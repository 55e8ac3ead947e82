using System.CommandLine;
using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Tool.Arguments;

/// <summary>Creates the options that describe the files of <c>import</c> and <c>export</c>.</summary>
internal static class FormatArguments
{
    internal static Option<DataFormat?> CreateFormatOption(string description) => CreateChoiceOption(
        "--format",
        description,
        ["jsonl", "json", "csv"],
        text => DataFormats.FromExtension(text) ?? throw new FormatException($"'{text}' is not a format. Use jsonl, json or csv."));

    /// <summary>Creates an option for an enum. Completion offers the choices instead of the enum's names, which may be invalid.</summary>
    internal static Option<T?> CreateChoiceOption<T>(string name, string description, string[] choices, Func<string, T> parse)
        where T : struct
    {
        var option = CreateParsedOption<T?>(name, description, string.Join('|', choices), text => parse(text));
        option.CompletionSources.Clear();
        option.CompletionSources.Add(choices);
        return option;
    }

    internal static Option<IReadOnlyList<string>?> CreateColumnsOption(string description) =>
        CreateParsedOption<IReadOnlyList<string>?>("--columns", description, "a,b,c", ImportOptionParser.ParseColumns);

    /// <summary>
    /// Creates an option whose text is parsed with the command line, so that a mistake sends no request. If the option is a list, it can
    /// be repeated.
    /// </summary>
    /// <param name="description">The help text.</param>
    /// <param name="helpName">The name of the value in the help.</param>
    /// <param name="parse">Parses the text, or throws a <see cref="FormatException"/>.</param>
    internal static Option<T> CreateParsedOption<T>(string name, string description, string helpName, Func<string, T> parse) => new(name)
    {
        Description = description,
        HelpName = helpName,
        CustomParser = result =>
        {
            try
            {
                return parse(string.Join(',', result.Tokens.Select(token => token.Value)));
            }
            catch (FormatException invalid)
            {
                result.AddError($"{name}: {invalid.Message}");
                return default;
            }
        },
    };
}
