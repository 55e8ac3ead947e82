using System.Text.Json;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.FileProviders;

namespace DaprDynamo.Portal.Http;

/// <summary>
/// Fails the portal's startup if its scripts or style sheets are missing. It would otherwise pass its health checks but serve pages that do
/// not work.
/// </summary>
internal static class StaticAssetCheck
{
    /// <summary>
    /// The path of Blazor's script. It is checked explicitly, because some build properties make the SDK silently omit it from both the
    /// output and the manifest of static assets.
    /// </summary>
    private const string BlazorScript = "_framework/blazor.web.js";

    private const int MaxFilesInErrorMessage = 3;

    /// <summary>
    /// Serves the static assets from the source tree if the portal runs from its build output. Has no effect on a published portal.
    /// </summary>
    /// <exception cref="StartupFailureException">The source tree no longer exists.</exception>
    internal static void ServeAssetsFromSourceTree(IWebHostBuilder host)
    {
        try
        {
            host.UseStaticWebAssets();
        }
        catch (DirectoryNotFoundException missing)
        {
            throw Failure($"their folder does not exist: {missing.Message}");
        }
    }

    /// <summary>Checks that Blazor's script and every file in the manifest of static assets exist.</summary>
    /// <exception cref="StartupFailureException">The manifest is missing or corrupt, or a file is missing.</exception>
    internal static void Verify(string manifestPath, IFileProvider webRoot)
    {
        var listed = ReadManifest(manifestPath);
        if (!listed.Contains(BlazorScript))
        {
            throw Failure($"the build lacks {BlazorScript} (building with EnableRuntimePackDownload=false causes this)");
        }

        var missing = listed.Where(file => !webRoot.GetFileInfo(file).Exists).ToList();
        if (missing.Count > 0)
        {
            var more = missing.Count > MaxFilesInErrorMessage ? $" and {missing.Count - MaxFilesInErrorMessage} more" : "";
            throw Failure($"its wwwroot folder is missing {string.Join(", ", missing.Take(MaxFilesInErrorMessage))}{more}");
        }
    }

    private static SortedSet<string> ReadManifest(string path)
    {
        try
        {
            using var manifest = JsonDocument.Parse(File.ReadAllBytes(path));
            var endpoints = manifest.RootElement.GetProperty("Endpoints").EnumerateArray();
            return new(endpoints.Select(endpoint => endpoint.GetProperty("AssetFile").GetString() ?? ""), StringComparer.Ordinal);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException
            or JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw Failure($"{path} is missing or unreadable");
        }
    }

    private static StartupFailureException Failure(string reason) => new(
        $"The portal cannot start without its scripts and style sheets: {reason}. "
        + "Publish the portal again with 'dotnet publish', and deploy the whole output folder.");
}
