using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>The tool replaces its settings, in the same way as the state store and the portal replace their small files.</summary>
internal sealed class SettingsScenario : FaultScenario
{
    private const string FileName = "config.json";
    private const string EarlierContent = "earlier";

    public override string DispensableOperations => base.DispensableOperations + @"|^unlink .*\.old";

    public override Task PrepareAsync(string folder) => File.WriteAllTextAsync(Path.Combine(folder, FileName), EarlierContent);

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        var settings = new SettingsFile(Path.Combine(folder, FileName));

        var failure = await faults.RunAsync(() => Task.FromResult(Record.Exception(() => settings.Write(new SavedSettings()))));

        if (failure is null)
        {
            Assert.NotNull(settings.Read());
            return new(IsSuccess: true, "");
        }

        Assert.Contains(EarlierContent, (faults.IsLasting ? Directory.GetFiles(folder) : [settings.Path]).Select(File.ReadAllText));
        return new(IsSuccess: false, Assert.IsType<ToolException>(failure).Message);
    }
}
