using OptionTable = System.Collections.Generic.Dictionary<string, DaprDynamo.HostTests.Tool.Options.OptionSpec>;

namespace DaprDynamo.HostTests.Tool.Options;

// The commands that read and write JSON and CSV files.
internal static partial class CommandSpecs
{
    private static CommandSpec Export() => new(
        ForKeys(new()
        {
            ["--prefix"] = new(t => t.Has("--columns") ? $"{t.Prefix}none" : t.Prefix, t => t.Prints(t.Prefix)),
            ["--format"] = new(_ => "csv", t => File.ReadAllText(ExportFileOf(t)).Contains("key,", StringComparison.Ordinal)),
            ["--plain"] = Flag(t => File.ReadAllText(ExportFileOf(t)).StartsWith("key,", StringComparison.Ordinal)),
            ["--columns"] = new(_ => "name", t => File.ReadAllText(ExportFileOf(t)) == "'key,name\r\n"),
            ["--decode"] = Flag(t => File.ReadAllText(ExportFileOf(t)).Contains("decodedValue", StringComparison.Ordinal)),
            ["--overwrite"] = Flag(t => File.ReadAllText(ExportFileOf(t)) != Trial.FileValue),
            ["--filter"] = new(_ => "@", t => t.SentQuery("filter=@")),
            ["--rate"] = new(_ => "500", t => t.SentQuery("limit=50")),
            ["--timeout"] = FaultFlag with { Value = _ => "5m" },
        }),
        new CommandForm(t => [ExportFileOf(t)], t => File.ReadAllText(ExportFileOf(t)).Contains(t.Key) != t.Has("--columns"))
        {
            Always = ["--prefix"],
        })
    {
        Combinations =
        [
            ["--rate", "--address", "--api-token", "--json"], ["--format", "--timeout", "--port", "--no-color"],
            ["--format", "--columns", "--overwrite"], ["--address", "--port"],
            ["--format", "--plain", "--filter"], ["--decode"], ["--decode", "--format"],
        ],
        Exclusive = [["--decode", "--format"]],
    };

    /// <summary>Returns a file that exists if the command may overwrite it, and otherwise a new one.</summary>
    private static string ExportFileOf(Trial trial) => trial.Has("--overwrite") ? trial.File : Path.Combine(trial.Tool.Folder, "new.json");

    /// <summary>Specifies the <c>import</c> command, with a table and a JSON file that together need every option for reading.</summary>
    private static CommandSpec Import()
    {
        const string Imported = """{"N":1.5,"text":"да"}""";
        var reading = new OptionTable
        {
            ["--key"] = Reads(_ => "id"),
            ["--prefix"] = Reads(t => t.Prefix),
            ["--format"] = Reads(_ => "csv"),
            ["--delimiter"] = Reads(_ => ":"),
            ["--quotes"] = Reads(_ => "none"),
            ["--encoding"] = Reads(_ => "windows-1251"),
            ["--type"] = Reads(_ => "n=number"),
            ["--decimal"] = Reads(_ => "comma"),
            ["--columns"] = Reads(_ => "N,text"),
            ["--allow-loss"] = FaultFlag,
            ["--skip-invalid"] = FaultFlag,
        };
        var mapping = new OptionTable
        {
            ["--records"] = Reads(_ => "rows"),
            ["--value"] = Reads(_ => "v"),
            ["--base64"] = Reads(_ => "value"),
            ["--expiry"] = new(_ => "until", t => !t.Keys.Contains($"{t.Prefix}expired")),
        };
        return new(
            ForKeys(new(reading.Concat(mapping))
            {
                ["--overwrite"] = Flag(t => t.After.ETag != t.Before.ETag),
                ["--dry-run"] = Flag(t => t.Keys.Count == 3),
                ["--rate"] = new(_ => "19", t => t.KeyRequests.Count() == 2),
                ["--timeout"] = FaultFlag with { Value = _ => "5m" },
            }),
            new CommandForm(t => [WriteTable(t)], IsDone) { Always = [.. reading.Keys] },
            new CommandForm(t => [WriteWrappedRecords(t)], IsDone) { Always = ["--key", "--prefix", .. mapping.Keys] })
        {
            Combinations =
            [
                ["--overwrite", "--rate", "--address", "--api-token", "--json"], ["--dry-run", "--timeout", "--port", "--no-color"],
                ["--address", "--port"],
            ],
        };

        static OptionSpec Reads(Func<Trial, string> value) =>
            new(value, t => t.Has("--dry-run") ? t.Prints($"{t.Key}\t{Imported}") : t.After.Value.GetRawText() == Imported);

        static bool IsDone(Trial trial) => trial.Keys.Contains($"{trial.Prefix}z") != trial.Has("--dry-run");

        static string WriteWrappedRecords(Trial trial)
        {
            var v = System.Text.Encoding.UTF8.GetBytes(Imported);
            object[] rows = [new { id = "a", v }, new { id = "z", v }, new { id = "expired", v, until = 1_000_000_000 }];
            File.WriteAllText(trial.File, System.Text.Json.JsonSerializer.Serialize(new { rows }));
            return trial.File;
        }

        static string WriteTable(Trial trial)
        {
            File.WriteAllBytes(trial.File, [.. "id:n:text\na:1,5:"u8, 0xE4, 0xE0, .. "\nz:2:\"b\n:3:c\nz:4:1E+11\n"u8]);
            return trial.File;
        }
    }
}
