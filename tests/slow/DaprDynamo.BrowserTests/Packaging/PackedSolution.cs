using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>A fixture that builds the NuGet packages with the README's command, from a clean copy of the sources.</summary>
public sealed class PackedSolution : IDisposable
{
    private readonly TempFolder _packages = new();
    private Task? _packing;

    /// <summary>Builds the packages on the first call, and returns their folder.</summary>
    public async Task<string> PackAsync()
    {
        _packing ??= PackOnceAsync();
        await _packing;
        return _packages.Path;
    }

    public void Dispose() => _packages.Dispose();

    private async Task PackOnceAsync()
    {
        using var tree = new CleanTree();
        await tree.DotnetAsync("pack", "DaprDynamo.sln", "--output", _packages.Path);
    }
}
