using System.ComponentModel.DataAnnotations;
using System.Text;

namespace DaprDynamo.StateStore.Configuration;

/// <summary>The settings of the state store process. The cluster's address and token come from each sidecar's component file.</summary>
public sealed class StateStoreOptions : IValidatableObject
{
    /// <summary>The configuration section of these settings.</summary>
    public const string Section = "StateStore";

    private const string DefaultSocketsFolder = "/tmp/dapr-components-sockets";

    // The sidecar derives the component type "state.daprdynamo" from this name.
    private const string SocketFileName = "daprdynamo.sock";

    // The limit of macOS. Linux allows four more bytes.
    private const int MaxSocketPathSizeBytes = 103;

    // The sidecar reads the first variable. Dapr's Kubernetes injector sets the second, which lacks an "S".
    private static readonly string[] SocketsFolderVariables = ["DAPR_COMPONENTS_SOCKETS_FOLDER", "DAPR_COMPONENT_SOCKETS_FOLDER"];

    /// <summary>
    /// Folder in which sidecars look for the socket. The default is <c>DAPR_COMPONENTS_SOCKETS_FOLDER</c>, then
    /// <c>DAPR_COMPONENT_SOCKETS_FOLDER</c>, then <c>/tmp/dapr-components-sockets</c>.
    /// </summary>
    public string? SocketsFolder { get; set; }

    /// <summary>
    /// Name or ID of a group whose members may use the socket, for a sidecar that runs as another user. By default, only the user who
    /// runs the state store may use it.
    /// </summary>
    public string? SocketGroup { get; set; }

    /// <summary>The absolute path of the socket. The host has filled in <see cref="SocketsFolder"/> before this is read.</summary>
    internal string SocketPath => Path.GetFullPath(Path.Combine(SocketsFolder!, SocketFileName));

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (string.IsNullOrWhiteSpace(SocketsFolder))
        {
            yield return new("the value is empty", [nameof(SocketsFolder)]);
        }
        else if (Encoding.UTF8.GetByteCount(SocketPath) > MaxSocketPathSizeBytes)
        {
            yield return new($"the path {SocketPath} exceeds a socket's limit of {MaxSocketPathSizeBytes} bytes", [nameof(SocketsFolder)]);
        }

        if (SocketGroup is not null && string.IsNullOrWhiteSpace(SocketGroup))
        {
            yield return new("the value is empty", [nameof(SocketGroup)]);
        }
    }

    /// <summary>Returns the folder to use if <see cref="SocketsFolder"/> is not set.</summary>
    /// <param name="readVariable">Returns the value of an environment variable; null if it is not set.</param>
    internal static string FindDefaultSocketsFolder(Func<string, string?> readVariable) =>
        SocketsFolderVariables.Select(readVariable).FirstOrDefault(static folder => !string.IsNullOrEmpty(folder)) ?? DefaultSocketsFolder;
}
