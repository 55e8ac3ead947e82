using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Prevents a node from starting with an open route if it has any token or a non-loopback address, unless the operator allows that.
/// </summary>
internal sealed class AnonymousAccess(NodeOptions options, NodeTokens tokens, ILogger<AnonymousAccess> logger)
{
    /// <summary>Checks that the node has all tokens or none. Another fault, which may be the cause, closes the routes instead.</summary>
    /// <exception cref="StartupFailureException">A token is missing, and anonymous access is not allowed.</exception>
    internal void CheckTokens()
    {
        if (tokens.MissingTokenFault is { } fault && tokens.Errors.Contains(fault))
        {
            throw new StartupFailureException($"The node has a token, but {fault}.", StartupFailure.ExitCodeBadOptions);
        }
    }

    /// <summary>Checks that the node may listen on a non-loopback address. Logs a warning if anonymous access is allowed.</summary>
    /// <exception cref="StartupFailureException">A token is missing, and anonymous access is not allowed.</exception>
    internal void CheckNonLoopbackAddress(string address)
    {
        // Require the tokens even while a fault keeps the routes closed, because the routes open when the fault is corrected.
        var (missing, exposure) = (tokens.HasClusterToken, tokens.HasApiCredentials) switch
        {
            (false, false) => (
                $"{SettingKey(nameof(NodeOptions.ClusterToken))} and {SettingKey(nameof(NodeOptions.ApiToken))}",
                "administer the node, and read and write every key"),
            (false, _) =>
                (SettingKey(nameof(NodeOptions.ClusterToken)), "administer the node, and read and write every key by posing as a member"),
            (_, false) => (SettingKey(nameof(NodeOptions.ApiToken)), "read and write every key"),
            _ => (null, null),
        };
        if (missing is null)
        {
            return;
        }

        if (!options.AllowAnonymous)
        {
            throw new StartupFailureException(
                $"The node would listen on {address}, where other machines can reach it, and anyone could {exposure}. "
                + $"Set {missing}, or listen on a loopback address such as http://127.0.0.1:5081. "
                + $"To allow anonymous access, set {SettingKey(nameof(NodeOptions.AllowAnonymous))} to true.",
                StartupFailure.ExitCodeBadOptions);
        }

        logger.LogWarning(
            "Anyone who can reach {Address} can {Open}, because {Setting} is true. To prevent this, set {Missing}",
            address, exposure, SettingKey(nameof(NodeOptions.AllowAnonymous)), missing);
    }

    private static string SettingKey(string setting) => $"{NodeOptions.Section}:{setting}";
}
