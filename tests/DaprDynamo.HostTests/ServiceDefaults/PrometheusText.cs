using System.Globalization;
using System.Text.RegularExpressions;

namespace DaprDynamo.HostTests.ServiceDefaults;

/// <summary>Parses the Prometheus text exposition format. A malformed line throws, which fails the test.</summary>
internal static partial class PrometheusText
{
    internal static IReadOnlyList<Sample> Parse(string text) =>
        [.. text.Split('\n').Where(line => line.Length > 0 && !line.StartsWith('#')).Select(ParseLine)];

    private static Sample ParseLine(string line)
    {
        var match = Line().Match(line);
        return match.Success
            ? new Sample(
                match.Groups["name"].Value,
                Label()
                    .Matches(match.Groups["labels"].Value)
                    .ToDictionary(label => label.Groups["name"].Value, label => label.Groups["value"].Value),
                double.Parse(
                    match.Groups["value"].Value.Replace("+Inf", "Infinity", StringComparison.Ordinal), CultureInfo.InvariantCulture))
            : throw new FormatException($"'{line}' is not a valid sample.");
    }

    [GeneratedRegex("""^(?<name>[a-zA-Z_:][a-zA-Z0-9_:]*)(\{(?<labels>.*)\})? (?<value>[-+0-9.eEInfNa]+)( [0-9]+)?$""")]
    private static partial Regex Line();

    [GeneratedRegex("""(?<name>[a-zA-Z_][a-zA-Z0-9_]*)="(?<value>(\\.|[^"\\])*)",?""")]
    private static partial Regex Label();

    internal sealed record Sample(string Name, Dictionary<string, string> Labels, double Value);
}
