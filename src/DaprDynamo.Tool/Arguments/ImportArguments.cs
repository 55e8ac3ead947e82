using System.CommandLine;
using System.Text;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Tool.CommandLine;

namespace DaprDynamo.Tool.Arguments;

/// <summary>The options of the <c>import</c> command that say how the file is read.</summary>
internal sealed class ImportArguments
{
    private readonly Option<string?> _key = CreateNameOption(
        "--key", "The column or property that holds the keys, or several, as in pk,sk. Omit it for a file of 'export', Consul or etcd.");
    private readonly Option<string?> _value =
        CreateNameOption("--value", "The column or property that holds the values. Default: each whole record becomes a value.");
    private readonly Option<string?> _expiry =
        CreateNameOption("--expiry", "The column or property that says when a value expires: a time with an offset, or a Unix time.");
    private readonly Option<string?> _records =
        CreateNameOption("--records", "For JSON: the property that holds the records, such as items or result.rows.");
    private readonly Option<Base64Parts?> _base64 = FormatArguments.CreateParsedOption<Base64Parts?>(
        "--base64", "Decode the keys, the values or both from base64.", "key,value", text => ImportOptionParser.ParseBase64Parts(text));
    private readonly Option<string?> _prefix = TransferArguments.CreatePrefixOption("Put this text before every key, such as customers/.");
    private readonly Option<DataFormat?> _format =
        FormatArguments.CreateFormatOption("The format. Default: detected from the file's extension or content.");
    private readonly Option<IReadOnlyList<(string, CellType)>?> _types =
        FormatArguments.CreateParsedOption<IReadOnlyList<(string, CellType)>?>(
            "--type",
            "For CSV: convert a column to number, boolean or json, as in age=number,vip=boolean. Other cells stay strings.",
            "column=type",
            ImportOptionParser.ParseTypes);
    private readonly Option<IReadOnlyList<string>?> _columns =
        FormatArguments.CreateColumnsOption("For CSV: import only these columns, with this spelling. Default: all, as in the header.");
    private readonly Option<DecimalMark?> _decimalMark = FormatArguments.CreateChoiceOption(
        "--decimal",
        "For CSV: the decimal mark of number columns, as in 1,234.5 or 1.234,5.",
        ["point", "comma"],
        ImportOptionParser.ParseDecimalMark);
    private readonly Option<char?> _delimiter = FormatArguments.CreateParsedOption<char?>(
        "--delimiter",
        "For CSV: the character between cells, or 'tab'. Default: detected among comma, semicolon, tab and |.",
        "character",
        text => ImportOptionParser.ParseDelimiter(text));
    private readonly Option<string?> _quotes = new Option<string?>("--quotes")
    {
        Description = "For CSV: the quotes around cells. With none, a quote is ordinary text. Default: double; detected for tabs.",
        HelpName = "double|none",
    }.Require(text => text is "double" or "none", text => $"--quotes must be double or none, not '{text}'.");
    private readonly Option<Encoding?> _encoding = FormatArguments.CreateParsedOption<Encoding?>(
        "--encoding",
        "The file's encoding, such as windows-1252. Default: that of the byte order mark, or UTF-8.",
        "name",
        ImportOptionParser.ParseEncoding);
    private readonly Option<bool> _allowLoss = new("--allow-loss")
    {
        Description = "Import a file although it shows a loss: missing pages, rounded numbers, etcd's leases or Consul's flags.",
    };

    internal IEnumerable<Option> All =>
    [
        _key, _value, _expiry, _records, _base64, _prefix, _format, _types, _columns, _decimalMark, _delimiter, _quotes, _encoding,
        _allowLoss,
    ];

    internal ImportOptions ToOptions(Invocation run, string path) => new()
    {
        KeyField = run.ValueOf(_key),
        ValueField = run.ValueOf(_value),
        ExpiryField = run.ValueOf(_expiry),
        RecordsPath = run.ValueOf(_records),
        Base64 = run.ValueOf(_base64) ?? Base64Parts.None,
        Prefix = run.ValueOf(_prefix) ?? "",
        Format = run.ValueOf(_format) ?? DataFormats.FromFileName(path),
        Types = run.ValueOf(_types) ?? [],
        Columns = run.ValueOf(_columns) ?? [],
        DecimalMark = run.ValueOf(_decimalMark),
        Delimiter = run.ValueOf(_delimiter),
        HasQuoting = run.ValueOf(_quotes) is { } quotes ? ImportOptionParser.ParseQuotes(quotes) : null,
        Encoding = run.ValueOf(_encoding),
        AllowsLoss = run.ValueOf(_allowLoss),
    };

    private static Option<string?> CreateNameOption(string name, string description) =>
        FormatArguments.CreateParsedOption<string?>(name, description, "name", ImportOptionParser.ParseName);
}
