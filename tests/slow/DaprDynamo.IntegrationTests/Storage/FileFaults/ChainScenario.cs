using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.HostTests.Backups;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>A step of a continuous backup on a chain with two increments.</summary>
internal enum ChainStep
{
    Append,
    Read,
    Prune,
}

/// <summary>Whatever fails, the folder must still restore a moment that was saved, and a success the newest one.</summary>
internal sealed class ChainScenario(ChainStep step) : FaultScenario
{
    private ChainLink _last = null!;

    /// <summary>A leftover temporary file does not make the chain worse.</summary>
    public override string DispensableOperations => base.DispensableOperations + @"|^unlink .*\.partial";

    public override async Task PrepareAsync(string folder)
    {
        var chain = new ChainFolder(folder);
        _last = await chain.AppendAsync(await chain.AppendAsync(await chain.AddFullAsync(1, [Key(1)]), 2, Key(2)), 3, Key(3));
        if (step == ChainStep.Prune)
        {
            await chain.AddFullAsync(10, [Key(1), Key(2), Key(3)]);
        }
    }

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        using var tool = new ToolRun();
        var outcome = await faults.RunAsync(() => RunStepAsync(tool, folder));

        var keyCount = (await tool.RunAsync("verify", folder, "--json")).ShouldSucceed().Json.GetProperty("keys").GetInt32();
        Assert.InRange(keyCount, outcome.IsSuccess && step == ChainStep.Append ? 4 : 3, 4);
        foreach (var increment in Directory.GetFiles(folder, "*.changes"))
        {
            (await tool.RunAsync("verify", increment)).ShouldSucceed();
        }

        return outcome;
    }

    private static Entry Key(int number) => EntryOf($"{number}", Value("1"));

    private async Task<FaultOutcome> RunStepAsync(ToolRun tool, string folder)
    {
        var warnings = new List<string>();
        try
        {
            await (step switch
            {
                ChainStep.Append => new ChainFolder(folder).AppendAsync(_last, 4, Key(4)),
                ChainStep.Read => ReadAsync(tool, folder),
                _ => PruneAsync(folder, warnings),
            });
        }
        catch (Exception failure) when (failure is ToolException or ArchiveException or IOException or UnauthorizedAccessException)
        {
            warnings.Add(failure.Message);
        }

        return new(IsSuccess: warnings.Count == 0, string.Join(' ', warnings));
    }

    private static async Task ReadAsync(ToolRun tool, string folder)
    {
        var result = await tool.RunAsync("verify", folder, "--json");
        if (result.ExitCode != ExitCodes.Success)
        {
            throw new ToolException(result.Output + result.Messages);
        }

        Assert.Equal(3, result.Json.GetProperty("keys").GetInt32());
    }

    private static async Task PruneAsync(string folder, List<string> warnings)
    {
        using var store = new FolderStore(folder);
        var pruner = new BackupPruner(store, warning =>
        {
            warnings.Add(warning);
            return Task.CompletedTask;
        })
        {
            DeletesChains = true,
        };
        if (StoredBackup.FindAll(await store.ListAsync(prefix: "", default)) is [{ Summary: { } added }, ..])
        {
            await pruner.PruneAsync(added, keep: 1, default);
        }
    }
}
