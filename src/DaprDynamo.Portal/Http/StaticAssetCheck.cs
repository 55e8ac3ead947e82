using System.Text.Json;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.FileProviders;

namespace DaprDynamo.Portal.Http;

/// <summary>
/// Stops a portal that lacks scripts or style sheets from starting: it would pass its probes and serve pages that do not work.
/// </summary>
internal static class StaticAssetCheck
{
    /// <summary>
    /// The SDK adds this script, and omits it without a warning under some build properties. The manifest then omits it too.
    /// </summary>
    private const string BlazorScript = "_framework/blazor.web.js";

    private const int MaxNamedFiles = 3;

    /// <summary>
    /// Lets a portal that runs from its build output serve the assets from the source tree. Has no effect on a published one.
    /// </summary>
    /// <exception cref="StartupFailureException">The source tree is gone.</exception>
    internal static void UseSourceAssets(IWebHostBuilder host)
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
            var more = missing.Count > MaxNamedFiles ? $" and {missing.Count - MaxNamedFiles} more" : "";
            throw Failure($"its wwwroot folder is missing {string.Join(", ", missing.Take(MaxNamedFiles))}{more}");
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
