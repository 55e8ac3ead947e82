using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A temporary folder for the setting <c>SecretsPath</c>.</summary>
public sealed class SecretsFolder : IDisposable
{
    private readonly TempFolder _folder = new();

    /// <summary>Creates the folder with files such as <c>("Dynamo__ApiToken", "secret")</c>.</summary>
    public SecretsFolder(params IEnumerable<(string Name, string? Content)> files) => Write(files);

    /// <summary>The folder.</summary>
    public string Path => _folder.Path;

    /// <summary>Returns what <c>/admin/tokens</c> shows in place of a token.</summary>
    public static string FingerprintOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)))[..8];

    /// <summary>Writes files as <c>echo</c> does. Null content deletes a file.</summary>
    public void Write(params IEnumerable<(string Name, string? Content)> files)
    {
        ArgumentNullException.ThrowIfNull(files);
        foreach (var (name, content) in files)
        {
            var file = System.IO.Path.Combine(Path, name);
            if (content is null)
            {
                File.Delete(file);
            }
            else
            {
                File.WriteAllText(file, content + "\n");
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();
}
