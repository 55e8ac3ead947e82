using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;

namespace DaprDynamo.Tool.Arguments;

/// <summary>Creates the arguments and options that several key commands share.</summary>
internal static class KeyArguments
{
    internal static Option<string?> CreateFilterOption() => new("--filter")
    {
        Description = "Only the keys whose value matches this JSONPath expression, such as \"@.site == 'berlin' && @.battery < 10\".",
        HelpName = "expression",
    };

    internal static Argument<string> CreateKeyArgument()
    {
        var key = new Argument<string>("key") { Description = "The key, as 'list' prints it.", CustomParser = ParseKey };
        key.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && Encoding.UTF8.GetByteCount(KeyText.Parse(token.Value)) is 0 or > KeyApi.MaxKeySizeBytes)
            {
                result.AddError($"A key must be 1 to {KeyApi.MaxKeySizeBytes} bytes long.");
            }
        });
        return key;
    }

    /// <summary>Creates the optional prefix argument. Without it, all keys match.</summary>
    internal static Argument<string> CreatePrefixArgument() => new("prefix")
    {
        Description = "Include only keys with this prefix. Default: all keys.",
        DefaultValueFactory = _ => "",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = ParseKey,
    };

    /// <summary>Creates an option whose value is a key, or a part of one.</summary>
    internal static Option<string?> CreateKeyOption(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName, CustomParser = ParseKey };

    /// <summary>Parses a key or a prefix, which may be quoted as <see cref="KeyText"/> prints it.</summary>
    internal static string ParseKey(ArgumentResult result) => result.Tokens is [var token] ? KeyText.Parse(token.Value) : "";

    /// <param name="caution">The last sentence of the help text.</param>
    internal static Option<bool> CreateDecodeOption(string caution) => new("--decode")
    {
        Description = $"Make Dapr state that is stored in base64 readable: JSON with spaces, text, and the events of workflows. {caution}",
    };

    internal static Option<int?> CreateQuorumOption() =>
        new Option<int?>("--quorum") { Description = "Number of replicas that must respond. Default: the cluster's setting." }.InRange(1);

    /// <summary>Creates the <c>--if-match</c> option, which parses an ETag into the quoted form that the HTTP header needs.</summary>
    internal static Option<string?> CreateIfMatchOption(string description) => new Option<string?>("--if-match")
    {
        Description = $"{description} * matches any existing value.",
        HelpName = "etag",
        CustomParser = result => ETagText.Parse(result.Tokens[0].Value),
    }.Require(
        text => ETagText.Parse(text) is not null,
        text => $"'{text}' is not a valid ETag for --if-match. Copy it from the output of 'get --json', without backslashes.");

    internal static Option<string?> CreateVectorClockOption(string description) =>
        new Option<string?>("--clock") { Description = $"The clock from an earlier 'get --json'. {description}" }.RequirePrintableAscii(
            "get --json");

    /// <summary>Creates an option for a duration such as <c>90s</c>.</summary>
    internal static Option<TimeSpan?> CreateDurationOption(string name, string description) => new(name)
    {
        Description = description + " Specify a number of seconds, or a number with a unit: 90s, 15m, 12h, 30d.",
        HelpName = "time",
        CustomParser = ParseDuration,
    };

    /// <summary>Creates an option for a future time with an offset, such as <c>2030-01-31T12:00:00Z</c>.</summary>
    internal static Option<DateTimeOffset?> CreateTimeOption(string name, string description) =>
        CreateMomentOption(name, description).Require(
            text => ExpiryParser.ParseTime(text) is not { } time || time > TimeProvider.System.GetUtcNow(),
            text => $"{name} must be in the future, but '{text}' has passed.");

    /// <summary>Creates an option for any time with an offset.</summary>
    internal static Option<DateTimeOffset?> CreateMomentOption(string name, string description) => new Option<DateTimeOffset?>(name)
    {
        Description = description + " Include the offset: 2030-01-31T12:00:00Z, 2030-01-31T13:00+01:00.",
        HelpName = "date",
        CustomParser = result => ExpiryParser.ParseTime(result.Tokens[0].Value),
    }.Require(
        text => ExpiryParser.ParseTime(text) is not null,
        text => $"{name} must be a time with an offset, such as 2030-01-31T12:00:00Z, not '{text}'.");

    internal static TimeSpan? ParseDuration(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var (digits, secondsPerUnit) = text switch
        {
            [.. var number, 's'] => (number, 1),
            [.. var number, 'm'] => (number, TimeSpan.SecondsPerMinute),
            [.. var number, 'h'] => (number, TimeSpan.SecondsPerHour),
            [.. var number, 'd'] => (number, TimeSpan.SecondsPerDay),
            _ => (text, 1),
        };
        if (!long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count < 1 || count > KeyApi.MaxTimeToLiveSeconds / secondsPerUnit)
        {
            result.AddError($"{result.Argument.Name} must be 1 second to 10 years, not '{text}'. Examples: 90s, 15m, 12h, 30d.");
            return null;
        }

        return TimeSpan.FromSeconds(count * secondsPerUnit);
    }
}
