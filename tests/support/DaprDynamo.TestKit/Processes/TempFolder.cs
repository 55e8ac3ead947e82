using System.Formats.Tar;
using System.IO.Compression;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A temporary directory that is deleted on disposal.</summary>
public sealed class TempFolder : IDisposable
{
    /// <summary>Creates the directory.</summary>
    public TempFolder() => Path = Directory.CreateTempSubdirectory("daprdynamo-").FullName;

    /// <summary>The full path of the directory.</summary>
    public string Path { get; }

    /// <summary>Extracts a <c>.tar.gz</c> archive into the directory.</summary>
    public void Unpack(string archive)
    {
        using var packed = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(packed, Path, overwriteFiles: false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Directory.Exists(Path))
        {
            Directory.Delete(Path, recursive: true);
        }
    }
}
