using System.CommandLine;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>increment</c> command. It passes numbers on as text, because a decimal would round those with many digits.</summary>
internal static partial class IncrementCommand
{
    private const string HelpFooter =
        """
        The write is linearizable, and exact up to 38 digits. A missing key or member counts as 0. If the result would be outside --min or
        --max, or the value is not a number, nothing is written and the exit code is 4. To take two items from a stock:
          daprdynamo increment stock/tea -2 --min 0
        """;

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex JsonNumber { get; }

    internal static Command Create(CommandSet set)
    {
        var shared = new PatchArguments();
        var amount = new Argument<string>("amount")
        {
            Description = "The amount to add, such as 5, -1 or 0.25.",
            DefaultValueFactory = _ => "1",
            Arity = ArgumentArity.ZeroOrOne,
        };
        amount.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !JsonNumber.IsMatch(token.Value))
            {
                result.AddError(DescribeInvalidNumber("The amount", token.Value));
            }
        });
        var path = new Option<string?>("--path") { Description = "The number's JSON Pointer, such as /count. Default: the whole value." }
            .Require(text => text.StartsWith('/'), text => $"--path must start with '/', as in /count, but is '{text}'.");
        var min = CreateBoundOption("--min", "The lowest allowed result.");
        var max = CreateBoundOption("--max", "The highest allowed result.");
        var noCreate = new Option<bool>("--no-create") { Description = "Do not create a missing key, but exit with code 3." };
        var command = new CommandWithHelpFooter("increment", "Adds to a number atomically, and prints the result.", HelpFooter)
        {
            shared.Key, amount, path, min, max, noCreate,
        };
        shared.AddOptionsTo(command);
        command.RejectTogether(noCreate, shared.InitialTtl, "--initial-ttl applies only to a new key, so it excludes --no-create.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, run =>
        {
            var operation = new JsonObject { ["op"] = "increment", ["path"] = run.ValueOf(path) ?? "" };
            AddNumber(operation, "value", run.ValueOf(amount));
            AddNumber(operation, "min", run.ValueOf(min));
            AddNumber(operation, "max", run.ValueOf(max));
            return shared.ApplyAsync(run, KeyPatch.FromJsonPatch($"[{operation.ToJsonString()}]"), createIfMissing: !run.ValueOf(noCreate));
        });
    }

    private static void AddNumber(JsonObject operation, string name, string? number)
    {
        if (number is not null)
        {
            operation[name] = JsonNode.Parse(number);
        }
    }

    private static Option<string?> CreateBoundOption(string name, string description) =>
        new Option<string?>(name) { Description = description, HelpName = "number" }
            .Require(JsonNumber.IsMatch, text => DescribeInvalidNumber(name, text));

    private static string DescribeInvalidNumber(string name, string text) => $"{name} must be a number like 5, -1 or 0.25, not '{text}'.";
}
