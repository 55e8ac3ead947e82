using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// Supplies renewed TLS certificates to new connections. Kestrel's own reloading closes the port and its connections, which fails requests.
/// </summary>
public sealed class RenewedCertificates : IReloadable, ICertificateSource
{
    /// <summary>The section of Kestrel's settings.</summary>
    internal const string Section = "Kestrel";

    private readonly ConcurrentDictionary<string, CertificateLifetime> _fromStoreBySection = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;
    private volatile ImmutableList<Entry> _entries;
    private volatile string? _fileError;
    private DateTimeOffset? _nextValidFrom;

    /// <summary>Reads the certificates that Kestrel's settings name. Kestrel itself reports a certificate that it cannot load.</summary>
    public RenewedCertificates(IConfiguration configuration, IHostEnvironment environment, TimeProvider time)
    {
        _time = time;
        _entries =
        [
            .. from settings in FindCertificateSettings(configuration.GetSection(Section))
               let file = new CertificateFile(settings, environment.ContentRootPath)
               let certificate = file.Read().Value as SslStreamCertificateContext
               where certificate is not null
               select new Entry(file, certificate.TargetCertificate, certificate),
        ];
    }

    string IReloadable.Description => "TLS certificates";

    bool IReloadable.IsReloadDue => _nextValidFrom <= _time.GetUtcNow();

    string? ICertificateSource.FileError => _fileError;

    /// <summary>Returns the current version of a certificate that Kestrel loaded at startup; null if it is not from a file.</summary>
    /// <param name="initial">Kestrel's certificate.</param>
    /// <param name="endpointSection">The endpoint's settings. They decide between files that started with one certificate.</param>
    public SslStreamCertificateContext? Find(X509Certificate? initial, string endpointSection) => _entries
        .Where(entry => initial is not null && entry.Initial.GetCertHashString() == initial.GetCertHashString())
        .MaxBy(entry => entry.File.SettingPath.StartsWith($"{endpointSection}:", StringComparison.OrdinalIgnoreCase))?.Current;

    /// <summary>Makes one TLS handshake use the current version of its certificate.</summary>
    public void ApplyTo(SslServerAuthenticationOptions handshake, string endpointSection)
    {
        var initial = handshake.ServerCertificateContext?.TargetCertificate ?? handshake.ServerCertificate;
        if (Find(initial, endpointSection) is { } current)
        {
            handshake.ServerCertificate = null;
            handshake.ServerCertificateContext = current;
        }
        else if (initial is X509Certificate2 fromStore)
        {
            // Only a handshake reveals which certificate Kestrel has chosen from a store.
            _fromStoreBySection.GetOrAdd(endpointSection, CertificateLifetime.Of, fromStore);
        }
    }

    IEnumerable<CertificateLifetime> ICertificateSource.ListLifetimes() =>
    [
        .. from entry in _entries
           from certificate in entry.Current.IntermediateCertificates.Prepend(entry.Current.TargetCertificate)
           select CertificateLifetime.Of(entry.File.SettingPath, certificate),
        .. _fromStoreBySection.Values,
    ];

    IEnumerable<string> IReloadable.ListFiles() => _entries.SelectMany(static entry => entry.File.Files);

    string? IReloadable.Reload()
    {
        var results = _entries.Select(entry => (Entry: entry, Read: entry.File.ReadRenewal(_time.GetUtcNow()))).ToList();
        _nextValidFrom = results.Min(static each => each.Read.ValidFrom);
        _entries = [.. results.Select(static each => each.Entry with { Current = each.Read.Certificate ?? each.Entry.Current })];
        _fileError = results.Select(static each => each.Read.Error).FirstOrDefault(static error => error is not null);
        return _fileError;
    }

    private static IEnumerable<IConfigurationSection> FindCertificateSettings(IConfigurationSection section) =>
        section["Path"] is { Length: > 0 } ? [section] : section.GetChildren().SelectMany(FindCertificateSettings);

    private sealed record Entry(CertificateFile File, X509Certificate2 Initial, SslStreamCertificateContext Current);
}
