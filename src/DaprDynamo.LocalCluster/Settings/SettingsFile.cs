using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Settings;

/// <summary>The file that keeps the user's address and tokens. Nobody but the user can read it.</summary>
/// <param name="path">Where it is.</param>
internal sealed class SettingsFile(string path)
{
    /// <summary>The environment variable that names another file.</summary>
    internal const string PathVariable = "DAPRDYNAMO_CONFIG";

    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerFolder = OwnerFile | UnixFileMode.UserExecute;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    /// <summary>Where it is.</summary>
    internal string Path => path;

    /// <summary>The user's own file, or the one that the environment names.</summary>
    internal static SettingsFile Find(Func<string, string?> variable) => new(variable(PathVariable) is { Length: > 0 } named
        ? System.IO.Path.GetFullPath(named)
        : System.IO.Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "daprdynamo", "config.json"));

    /// <summary>What it holds; nothing where there is none.</summary>
    /// <exception cref="ToolException">It cannot be read.</exception>
    internal SavedSettings Read()
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize<SavedSettings>(File.ReadAllText(path), Json) ?? new() : new();
        }
        catch (JsonException)
        {
            // Without what the reader says, which may quote a token.
            throw new ToolException($"The settings file {path} is not valid. Correct the file, or delete it and save the settings again "
                + "with 'config set'.", ExitCodes.BadArguments);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot read the settings file {path}: {failure.Message}", ExitCodes.BadArguments);
        }
    }

    /// <summary>Replaces what it holds, as a whole or not at all.</summary>
    /// <exception cref="ToolException">It cannot be written.</exception>
    internal void Write(SavedSettings settings)
    {
        var next = $"{path}.{Environment.ProcessId}.next";
        try
        {
            var folder = System.IO.Path.GetDirectoryName(path)!;
            if (OperatingSystem.IsWindows())
            {
                // A user's folder for settings is closed to others there.
                Directory.CreateDirectory(folder);
            }
            else
            {
                Directory.CreateDirectory(folder, OwnerFolder);
            }

            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = OwnerFile;
            }

            using (var file = new FileStream(next, options))
            {
                JsonSerializer.Serialize(file, settings, Json);
            }

            File.Move(next, path, overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot write the settings file {path}: {failure.Message}");
        }
    }
}
