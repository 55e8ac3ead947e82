using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.TestKit.Documentation;

/// <summary>Checks that a generated file in the repository is up to date.</summary>
public static class Snapshot
{
    private const string AcceptVariable = "DYNAMO_ACCEPT";

    /// <summary>Compares a file with its expected content. If <c>DYNAMO_ACCEPT</c> is 1, overwrites the file instead.</summary>
    /// <param name="path">The file's path, relative to the repository root.</param>
    /// <param name="expected">The content generated from the current code.</param>
    /// <param name="tests">The arguments of <c>dotnet test</c> that run the caller.</param>
    public static void AssertUpToDate(string path, string expected, string tests = "tests/DaprDynamo.HostTests --filter Snapshots")
    {
        var file = Path.Combine(Programs.RepositoryRoot, path);
        if (Environment.GetEnvironmentVariable(AcceptVariable) == "1")
        {
            File.WriteAllText(file, expected);
            return;
        }

        var actual = File.Exists(file) ? File.ReadAllText(file).ReplaceLineEndings("\n") : "";
        if (actual != expected)
        {
            Assert.Fail(
                $"{path} is out of date.\n{Difference(actual, expected)}\n"
                + "If the change is intended, regenerate the file and commit it:\n"
                + $"  {AcceptVariable}=1 dotnet test {tests}");
        }
    }

    private static string Difference(string actual, string expected)
    {
        var before = actual.Split('\n');
        var after = expected.Split('\n');
        var lines = before.Except(after).Select(line => $"- {line}").Concat(after.Except(before).Select(line => $"+ {line}")).ToList();
        return lines.Count == 0 ? "Only the order of the lines differs." : string.Join('\n', lines);
    }
}
