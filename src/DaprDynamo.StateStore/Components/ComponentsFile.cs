using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace DaprDynamo.StateStore.Components;

/// <summary>
/// Persists the components' settings, because a sidecar sends them only once and not again after the state store restarts. The file is
/// below the sockets folder, which outlives a container's restart. It contains tokens, so only its owner can read it.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed partial class ComponentsFile(string socketsFolder)
{
    private const UnixFileMode OwnerAccess = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode FolderMode = OwnerAccess | UnixFileMode.UserExecute;

    /// <summary>The file's path. It is in a subfolder, because sidecars warn about every file that is not a socket.</summary>
    internal string FullPath { get; } = Path.Combine(socketsFolder, ".daprdynamo", "components.json");

    /// <summary>Reads the saved components; empty if there is no file.</summary>
    /// <exception cref="JsonException">The file is corrupt.</exception>
    /// <exception cref="UnauthorizedAccessException">The file's folder belongs to another user.</exception>
    internal IReadOnlyList<SavedComponent> Read()
    {
        CreatePrivateFolder();
        var components = File.Exists(FullPath) ? JsonSerializer.Deserialize(File.ReadAllBytes(FullPath), Json.Default.Components) : [];
        return components is not null && Array.TrueForAll(components, static component => component is not null)
            ? components
            : throw new JsonException("The file is not a list of components.");
    }

    /// <summary>Replaces the file atomically, so that a crash leaves either the old or the new contents.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    internal void Write(IEnumerable<SavedComponent> components)
    {
        CreatePrivateFolder();
        var temporary = FullPath + ".new";
        File.Delete(temporary);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerAccess };
        using (var stream = new FileStream(temporary, options))
        {
            JsonSerializer.Serialize(stream, components.ToArray(), Json.Default.Components);
            stream.Flush(flushToDisk: true);
        }

        File.Move(temporary, FullPath, overwrite: true);
    }

    // The mode is also set on an existing folder. That fails if another user created it, whose settings must not be used.
    private void CreatePrivateFolder() => Directory.CreateDirectory(Path.GetDirectoryName(FullPath)!, FolderMode).UnixFileMode = FolderMode;

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(SavedComponent[]), TypeInfoPropertyName = "Components")]
    private sealed partial class Json : JsonSerializerContext;
}
