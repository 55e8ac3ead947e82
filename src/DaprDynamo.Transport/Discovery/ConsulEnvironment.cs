using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using DaprDynamo.Core.Membership;
using DaprDynamo.Dapr;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// Configures a <see cref="ConsulAgent"/> from the standard <c>CONSUL_*</c> environment variables, applying the same precedence rules as
/// Consul's own clients.
/// </summary>
/// <param name="variable">Reads a variable; null if it is not set.</param>
/// <param name="logger">Receives warnings about settings that weaken or have no effect on TLS.</param>
public sealed class ConsulEnvironment(Func<string, string?> variable, ILogger logger)
{
    private const string AddressVariable = "CONSUL_HTTP_ADDR";
    private const string SslVariable = "CONSUL_HTTP_SSL";
    private const string TokenVariable = "CONSUL_HTTP_TOKEN";
    private const string TokenFileVariable = "CONSUL_HTTP_TOKEN_FILE";
    private const string AuthVariable = "CONSUL_HTTP_AUTH";
    private const string DefaultAddress = "127.0.0.1:8500";
    private const string UnixScheme = "unix";

    private readonly ConsulVariables _variables = new(variable);

    /// <summary>Creates the agent's client. Files are read once, here.</summary>
    /// <param name="address">The node's own setting, which overrides <c>CONSUL_HTTP_ADDR</c>; empty if it is not set.</param>
    /// <param name="token">The node's own setting, which overrides both token variables; empty if it is not set.</param>
    /// <param name="timeout">The timeout of each request.</param>
    /// <exception cref="ConsulException">A variable is invalid. The message names it, and contains no secret.</exception>
    public ConsulAgent CreateAgent(string address, string token, TimeSpan timeout)
    {
        var (uri, socket) = ParseAddress(address.Length > 0 ? address.Trim() : _variables.ReadString(AddressVariable) ?? DefaultAddress);
        var aclToken = token.Length > 0 ? RequirePrintableToken(token, "Dynamo:ConsulToken") : ReadToken();
        var tls = ReadTls(uri);
        var handler = DirectHandler.Create();
        handler.ConnectTimeout = timeout;
        handler.SslOptions = tls?.Options;
        if (socket is not null)
        {
            handler.ConnectCallback = (_, cancellationToken) => ConnectAsync(socket, cancellationToken);
        }

        return new ConsulAgent(uri, aclToken, handler, timeout)
        {
            DisplayAddress = socket is null ? uri.ToString() : $"{UnixScheme}://{socket}",
            TlsServerName = tls?.ServerName,
            Certificates = tls?.ListCertificates(_variables) ?? [],
            Authorization = ReadBasicAuthentication(),
        };
    }

    private (Uri Uri, UnixDomainSocketEndPoint? Socket) ParseAddress(string text)
    {
        var parts = text.Split("://", 2);
        var (scheme, rest) = parts.Length == 2 ? (parts[0], parts[1]) : (Uri.UriSchemeHttp, text);
        bool Is(string name) => scheme.Equals(name, StringComparison.OrdinalIgnoreCase);

        // Use TLS if either the address starts with https:// or CONSUL_HTTP_SSL is true, as Consul's own clients do. Neither setting can
        // turn off TLS that the other one requests.
        var usesTls = _variables.ReadBoolean(SslVariable, defaultValue: false) || Is(Uri.UriSchemeHttps);
        var effective = usesTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        if (Is(UnixScheme))
        {
            return (new Uri($"{effective}://localhost/"), ParseSocket(rest));
        }

        return (Is(Uri.UriSchemeHttp) || Is(Uri.UriSchemeHttps))
            && Uri.TryCreate($"{effective}://{rest.TrimEnd('/')}/", UriKind.Absolute, out var uri)
            && uri is { UserInfo: "", Query: "", Fragment: "", Port: > 0 }
            ? (uri, null)
            : throw new ConsulException(
                $"{AddressVariable} is '{HostAddress.Redact(text)}', which is not of the form host:port, http://host:port, "
                + "https://host:port or unix:///path.");
    }

    private static UnixDomainSocketEndPoint ParseSocket(string path)
    {
        try
        {
            return new UnixDomainSocketEndPoint(path);
        }
        catch (ArgumentException failure)
        {
            throw new ConsulException($"The socket path in {AddressVariable} is empty or too long: '{path}'.", failure);
        }
    }

    private static async ValueTask<Stream> ConnectAsync(UnixDomainSocketEndPoint endPoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(endPoint, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private string? ReadToken()
    {
        var inFile = _variables.LoadFromPathVariable(TokenFileVariable, File.ReadAllText)?.Trim();
        if (inFile is { Length: > 0 })
        {
            return RequirePrintableToken(inFile, TokenFileVariable);
        }

        if (_variables.ReadString(TokenVariable) is { } token)
        {
            return RequirePrintableToken(token, TokenVariable);
        }

        return inFile is null
            ? null
            : throw new ConsulException($"{TokenFileVariable} is '{_variables.ReadString(TokenFileVariable)}', but that file is empty.");
    }

    private static string RequirePrintableToken(string token, string source) => token.All(static letter => letter is >= ' ' and <= '~')
        ? token
        : throw new ConsulException($"The token from {source} is invalid: it must be a single line of printable ASCII characters.");

    private AuthenticationHeaderValue? ReadBasicAuthentication()
    {
        if (_variables.ReadString(AuthVariable) is not { } credentials)
        {
            return null;
        }

        var withPassword = credentials.Contains(':', StringComparison.Ordinal) ? credentials : credentials + ":";
        return new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(withPassword)));
    }

    /// <summary>
    /// Reads the TLS settings if the address uses HTTPS. Otherwise, warns if a TLS variable is set, because it has no effect.
    /// </summary>
    /// <returns>The settings; null for plain HTTP.</returns>
    private ConsulTls? ReadTls(Uri address)
    {
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            return ConsulTls.Read(_variables, logger);
        }

        if (ConsulTls.Variables.FirstOrDefault(name => _variables.ReadString(name) is not null) is { } unused)
        {
            logger.LogWarning(
                "{Variable} has no effect, because the connection to Consul uses plain HTTP. To use TLS, set CONSUL_HTTP_SSL=true", unused);
        }

        return null;
    }
}
