using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Commands;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace DaprDynamo.UnitTests.ServiceDefaults;

/// <summary>Settings and the tool's options share one rule for the name that an error suggests.</summary>
public sealed class SimilarNameTests
{
    [Theory]
    [InlineData("Partitons", "Partitions")]
    [InlineData("Part", "Partitions")]
    [InlineData("Positions2", null)]
    public void Unknown_setting_suggests_a_name_that_it_misspells_or_shortens(string typed, string? suggestion)
    {
        using var configuration = new ConfigurationManager { [$"Dynamo:{typed}"] = "1" };

        var error = SectionBinding.FindErrorInNamedSection<NodeOptions>(configuration.GetSection("Dynamo"));

        Assert.Equal($"unknown setting 'Dynamo:{typed}'{(suggestion is null ? "" : $" (did you mean '{suggestion}'?)")}", error);
    }

    [Theory]
    [InlineData("--kep-exsting_", "--keep-existing")]
    [InlineData("--keep", "--keep-existing")]
    [InlineData("--fsat", "--fast")]
    [InlineData("--lest", null)]
    public void Unknown_option_suggests_a_name_that_it_misspells_or_shortens(string typed, string? suggestion)
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        System.CommandLine.RootCommand root = [RestoreCommand.Create(new CommandSet(terminal, CancellationToken.None))];
        string[] args = ["restore", "file", typed];

        var mistake = new CommandLineCheck(args, root.Parse(args)).FindMistake();

        Assert.StartsWith(
            $"Unknown option '{typed}'.{(suggestion is null ? "" : $" Did you mean '{suggestion}'?")} To pass",
            mistake,
            StringComparison.Ordinal);
    }
}
