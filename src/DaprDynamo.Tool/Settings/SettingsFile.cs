using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Disk;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Settings;

/// <summary>The file that stores the user's address and tokens. Only its owner can read it.</summary>
/// <param name="path">The full path of the file.</param>
internal sealed class SettingsFile(string path)
{
    /// <summary>The environment variable that overrides the file's path.</summary>
    internal const string PathVariable = "DAPRDYNAMO_CONFIG";

    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    internal string Path => path;

    /// <summary>Returns the file that <see cref="PathVariable"/> names, or else the one in the user's application data folder.</summary>
    /// <exception cref="ToolException">The variable is empty.</exception>
    internal static SettingsFile Find(Func<string, string?> variable)
    {
        if (SelectingVariable.Read(variable, PathVariable) is { } named)
        {
            return new(System.IO.Path.GetFullPath(named));
        }

        var folder = Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return new(System.IO.Path.Combine(folder, "daprdynamo", "config.json"));
    }

    /// <summary>Returns the saved settings, which are empty if the file does not exist.</summary>
    /// <exception cref="ToolException">The file is unreadable or invalid.</exception>
    internal SavedSettings Read()
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize<SavedSettings>(File.ReadAllText(path), JsonOptions) ?? new() : new();
        }
        catch (JsonException)
        {
            // Omit the parser's message, because it may quote a token.
            throw new ToolException($"The settings file {path} is not valid. Correct the file, or delete it and save the settings again "
                + "with 'config set'.", ExitCodes.BadArguments);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot read the settings file {path}: {failure.Message}", ExitCodes.BadArguments);
        }
    }

    /// <summary>Replaces the file atomically.</summary>
    /// <exception cref="ToolException">The file cannot be written.</exception>
    internal void Write(SavedSettings settings)
    {
        var next = $"{path}.{Environment.ProcessId}.next";
        try
        {
            PrivateFiles.CreateDirectory(System.IO.Path.GetDirectoryName(path)!, FileAudience.Owner);
            AtomicFile.Write(path, next, JsonSerializer.SerializeToUtf8Bytes(settings, JsonOptions), FileAudience.Owner);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot write the settings file {path}: {failure.Message}");
        }
    }
}
