using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Portal.Tests.Packaging;

/// <summary>The packages that the README's command builds from a clean tree. Packed once, when the first test needs them.</summary>
public sealed class PackedSolution : IDisposable
{
    private readonly TempFolder _packages = new();
    private Task? _packing;

    /// <summary>Returns the folder of the packages.</summary>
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
