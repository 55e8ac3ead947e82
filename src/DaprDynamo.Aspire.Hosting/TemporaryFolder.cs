namespace DaprDynamo.Aspire.Hosting;

/// <summary>
/// A directory that is deleted when the app host stops, for component files or the portal data of in-memory clusters. The first writer
/// creates it.
/// </summary>
internal sealed class TemporaryFolder : IDisposable
{
    private readonly string _path = Path.Combine(Path.GetTempPath(), $"daprdynamo-{Guid.NewGuid():n}");

    internal string PathOf(string name) => Path.Combine(_path, name);

    public void Dispose()
    {
        if (Directory.Exists(_path))
        {
            Directory.Delete(_path, recursive: true);
        }
    }
}
