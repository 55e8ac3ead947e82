using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Disk;
using DaprDynamo.StateStore.Sockets;

namespace DaprDynamo.StateStore.Components;

/// <summary>
/// Persists the components' settings, because a sidecar sends them only once and not again after the state store restarts. The file is
/// below the sockets folder, which outlives a container's restart. It contains tokens, so only its owner can read it.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed partial class ComponentsFile(string socketsFolder)
{
    private const UnixFileMode FolderMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>The file's path. It is in a subfolder, because sidecars warn about every file that is not a socket.</summary>
    internal string FullPath { get; } = Path.Combine(socketsFolder, ".daprdynamo", "components.json");

    /// <summary>Reads the saved components; empty if there is no file.</summary>
    /// <exception cref="JsonException">The file is corrupt.</exception>
    /// <exception cref="UnauthorizedAccessException">The file's folder belongs to another user.</exception>
    internal IReadOnlyList<SavedComponent> Read()
    {
        CreatePrivateFolder();
        var components = FileProbe.Exists(FullPath)
            ? JsonSerializer.Deserialize(File.ReadAllBytes(FullPath), Json.Default.Components)
            : [];
        return components is not null && Array.TrueForAll(components, IsComplete)
            ? components
            : throw new JsonException("The file is not a list of components.");

        // The serializer checks properties for null, but not the elements of lists.
        static bool IsComplete(SavedComponent? component) =>
            component is not null && (component.Members?.Nodes ?? []).All(static node => node is not null);
    }

    /// <summary>
    /// Replaces the file atomically, so that a crash leaves either the old or the new contents. Deletes it if there are no components.
    /// </summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    internal void Write(IEnumerable<SavedComponent> components)
    {
        CreatePrivateFolder();
        var saved = components.ToArray();
        if (saved.Length == 0)
        {
            File.Delete(FullPath);
            return;
        }

        var content = JsonSerializer.SerializeToUtf8Bytes(saved, Json.Default.Components);
        AtomicFile.Write(FullPath, FullPath + ".new", content, FileAudience.Owner);
    }

    /// <summary>Creates the file's folder, and rejects one of another user, who could have put any settings there.</summary>
    private void CreatePrivateFolder()
    {
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(FullPath)!, FolderMode);
        if (OperatingSystem.IsLinux() && Posix.OwnerOf(folder.FullName) != Posix.CurrentUserId)
        {
            throw new UnauthorizedAccessException("Its folder belongs to another user. Delete it, or use another sockets folder.");
        }

        // On other systems, this statement is the check: only the owner and root can change the mode.
        folder.UnixFileMode = FolderMode;
    }

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(SavedComponent[]), TypeInfoPropertyName = "Components")]
    private sealed partial class Json : JsonSerializerContext;
}
