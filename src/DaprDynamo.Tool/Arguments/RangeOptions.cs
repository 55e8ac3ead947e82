using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;

namespace DaprDynamo.Tool.Arguments;

/// <summary>The options <c>--start</c> and <c>--end</c>, which narrow a command's prefix to a range.</summary>
internal sealed class RangeOptions
{
    internal Option<string?> Start { get; } =
        KeyArguments.CreateKeyOption("--start", "key", "Only keys from this one on, in byte order. Include the prefix.");

    internal Option<string?> End { get; } =
        KeyArguments.CreateKeyOption("--end", "key", "Only keys below this one, in byte order. Include the prefix.");

    /// <summary>Describes a range for a sentence about keys, such as " with the prefix 'a/' below 'a/5'".</summary>
    internal static string Describe(KeyRange range) => KeyText.DescribePrefix(range.Prefix)
        + (range.Start is { } start ? $" from '{KeyText.Format(start)}'" : "")
        + (range.End is { } end ? $" below '{KeyText.Format(end)}'" : "");

    internal void AddTo(Command command)
    {
        command.Add(Start);
        command.Add(End);
        command.Validators.Add(result =>
        {
            var start = result.GetResult(Start) is { Tokens: [var first] } ? KeyText.Parse(first.Value) : "";
            var end = result.GetResult(End) is { Tokens: [var last] } ? KeyText.Parse(last.Value) : "";
            if (end.Length > 0 && KeyOrder.Instance.Compare(start, end) > 0)
            {
                result.AddError("--start must not be above --end, even with --reverse. Keys sort by their UTF-8 bytes.");
            }
        });
    }

    internal KeyRange Read(Invocation run, string prefix) => new(prefix) { Start = run.ValueOf(Start), End = run.ValueOf(End) };
}
