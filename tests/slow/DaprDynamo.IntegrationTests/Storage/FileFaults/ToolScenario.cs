using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>A command of the tool that writes where an earlier command has left a file. FOLDER stands for the folder's path.</summary>
internal sealed class ToolScenario(Uri node, string[] earlierCommand, string[] command) : FaultScenario
{
    private string _earlierName = "";
    private byte[] _earlierContent = [];

    /// <summary>Whether the command must never succeed, because it would replace an unrelated file.</summary>
    public bool IsRejected { get; init; }

    /// <summary>Whether the earlier file must survive a success too, under any name.</summary>
    public bool KeepsEarlierFile { get; init; }

    /// <summary>A leftover temporary file does not make the new file worse.</summary>
    public override string DispensableOperations => base.DispensableOperations + @"|^unlink .*\.partial";

    public override async Task PrepareAsync(string folder)
    {
        (await RunToolAsync(earlierCommand, folder)).ShouldSucceed();
        var earlier = new DirectoryInfo(folder).GetFiles().MaxBy(file => file.Length)!;
        _earlierName = earlier.Name;
        _earlierContent = await File.ReadAllBytesAsync(earlier.FullName);
    }

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        var result = await faults.RunAsync(() => RunToolAsync(command, folder));

        result.ShouldEndWith(result.ExitCode);
        var files = Directory.GetFiles(folder);
        var earlierCopies = files.Where(file => File.ReadAllBytes(file).AsSpan().SequenceEqual(_earlierContent)).ToList();
        if (result.ExitCode != ExitCodes.Success)
        {
            // A disk that keeps failing cannot give the earlier file its name back.
            var isKept = faults.IsLasting ? earlierCopies.Count > 0 : earlierCopies.Contains(Path.Combine(folder, _earlierName));
            Assert.True(isKept, $"Loses the earlier file: {result}");
            return new(IsSuccess: false, result.Messages);
        }

        Assert.False(IsRejected, "Replaces an unrelated file.");
        Assert.False(KeepsEarlierFile && earlierCopies.Count == 0, "Does not keep the earlier file.");
        var written = files.Except(earlierCopies).Single(file =>
            Path.GetFileName(file) == _earlierName || BackupName.Parse(Path.GetFileName(file)) is not null);
        Assert.Equal(SampleKeys.Names.Length, await CountKeysAsync(written));

        // The tool warns if it has stored a backup, but could not make it consistent, describe it, or prune others.
        var hasWarned = result.Messages.Contains("could not be", StringComparison.Ordinal)
            || result.Messages.Contains("saved, but is not consistent", StringComparison.Ordinal);
        return new(IsSuccess: !hasWarned, result.Messages);
    }

    private async Task<long> CountKeysAsync(string path)
    {
        if (command[0] == "export")
        {
            return (await File.ReadAllLinesAsync(path)).Length;
        }

        await using var file = File.OpenRead(path);
        return (await new BackupFileReader(file).VerifyAsync(CancellationToken.None)).KeyCount;
    }

    private async Task<ToolResult> RunToolAsync(string[] arguments, string folder)
    {
        using var tool = new ToolRun();
        return await tool.RunAsync(
            [.. arguments.Select(argument => argument.Replace("FOLDER", folder, StringComparison.Ordinal)), "--address", node.ToString()]);
    }
}
