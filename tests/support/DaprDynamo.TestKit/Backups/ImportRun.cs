using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Formats;
using Xunit;

namespace DaprDynamo.TestKit.Backups;

/// <summary>The result of checking a file and then reading its entries, as an import does.</summary>
public sealed record ImportRun(ImportCheck Check, IReadOnlyList<Entry> Entries)
{
    /// <summary>The options for a file whose keys are in the column or property "id".</summary>
    public static ImportOptions ById { get; } = new() { KeyField = "id" };

    /// <summary>The entries, as lines of the form <c>key=value</c>.</summary>
    public IEnumerable<string> Lines => Entries.Select(Format);

    public IEnumerable<string> Problems => Check.Problems.Select(problem => problem.ToString());

    public string Notes => string.Join('\n', Check.Notes);

    public static string Format(Entry entry) => $"{entry.Key}="
        + string.Join(" | ", entry.Values.Select(value => $"{value.Json}{value.ExpiresAt?.UtcDateTime: @ yyyy-MM-dd HH:mm:ss.fff}"));

    public static Task<ImportRun> OfAsync(string text, ImportOptions options) => OfAsync(Encoding.UTF8.GetBytes(text), options);

    public static async Task<ImportRun> OfAsync(byte[] content, ImportOptions options)
    {
        using var input = new MemoryStream(content);
        return await OfAsync(input, options);
    }

    public static async Task<ImportRun> OfAsync(Stream input, ImportOptions options)
    {
        await using var file = await ImportFile.CheckAsync(input, options);
        return new ImportRun(file.Check, await file.ReadEntriesAsync().ToListAsync());
    }

    /// <summary>Returns the first reason why a file is not imported, whether it concerns the whole file or one record.</summary>
    public static async Task<string> FirstErrorAsync(byte[] content, ImportOptions options)
    {
        try
        {
            var run = await OfAsync(content, options);
            Assert.True(run.Check.InvalidCount > 0, $"The file was read as:\n{string.Join('\n', run.Lines)}");
            return run.Problems.First();
        }
        catch (ImportException unreadable)
        {
            return unreadable.Message;
        }
    }

    public static Task<string> FirstErrorAsync(string text, ImportOptions options) =>
        FirstErrorAsync(Encoding.UTF8.GetBytes(text), options);
}
