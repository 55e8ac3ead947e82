using System.Security.Cryptography.X509Certificates;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.Transport.Carriers;

namespace DaprDynamo.Node.Hosting;

/// <summary>Keeps the CAs of <see cref="NodeOptions.PeerAuthority"/> up to date with their file.</summary>
internal sealed class PeerAuthorityFile(NodeOptions options) : IReloadable, ICertificateSource
{
    private const string Setting = $"{NodeOptions.Section}:{nameof(NodeOptions.PeerAuthority)}";

    private readonly string _path = options.PeerAuthority;

    // A file that has become invalid since the validation of the options trusts nothing, instead of all CAs of the machine.
    private volatile X509Certificate2Collection? _current =
        options.PeerAuthority.Length == 0 ? null : PeerTls.ReadCaCertificates(options.PeerAuthority) ?? [];

    private volatile string? _fileError;

    public string Description => "peer CAs";

    public string? FileError => _fileError;

    /// <summary>Null if no file is configured.</summary>
    internal X509Certificate2Collection? Current => _current;

    public IEnumerable<string> ListFiles() => _path.Length == 0 ? [] : [_path];

    public IEnumerable<CertificateLifetime> ListLifetimes() => _current?.Select(static each => CertificateLifetime.Of(Setting, each)) ?? [];

    public string? Reload()
    {
        if (_path.Length == 0)
        {
            return null;
        }

        var edited = PeerTls.ReadCaCertificates(_path);
        _current = edited ?? _current;
        _fileError = edited is null ? $"'{_path}' is not a readable PEM file with certificates" : null;
        return _fileError;
    }
}
