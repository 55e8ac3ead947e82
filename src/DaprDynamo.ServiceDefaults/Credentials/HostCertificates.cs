using System.Diagnostics.Metrics;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>Certificates that a host presents or trusts. Register each source as a service, so that their expiry is reported.</summary>
public interface ICertificateSource
{
    /// <summary>Why the source's files cannot be used, so that it keeps their earlier content; null if they are in effect.</summary>
    string? FileError { get; }

    IEnumerable<CertificateLifetime> ListLifetimes();
}

/// <summary>The state of all certificates of a host at one moment.</summary>
/// <param name="FileErrors">Each <see cref="ICertificateSource.FileError"/>.</param>
public sealed record CertificateState(DateTimeOffset Now, IReadOnlyList<CertificateLifetime> Lifetimes, IReadOnlyList<string> FileErrors)
{
    public static CertificateState None { get; } = new(default, [], []);

    public IEnumerable<CertificateLifetime> ListExpiring() =>
        Lifetimes.Where(lifetime => lifetime.IsExpiringAt(Now)).OrderBy(static lifetime => lifetime.NotAfter);
}

/// <summary>Collects the certificates of a host, and publishes their expiry as metrics. It reads only memory.</summary>
public sealed class HostCertificates
{
    private readonly ICertificateSource[] _sources;
    private readonly TimeProvider _time;

    public HostCertificates(IEnumerable<ICertificateSource> sources, IMeterFactory meters, ServiceIdentity identity, TimeProvider time)
    {
        _sources = [.. sources];
        _time = time;
        var meter = meters.Create("DaprDynamo.Certificates", identity.Version, [new("service.instance.id", identity.InstanceId)]);
        meter.CreateObservableGauge(
            "dynamo.certificate.expiry", MeasureExpiries, "s", "When the first certificate of each setting expires, as a Unix time.");
        meter.CreateObservableGauge(
            "dynamo.certificates.expiring", () => Read().ListExpiring().Count(), "{certificate}",
            "Certificates that have expired, or have less than 30 days and less than a fifth of their lifetime left.");
    }

    public CertificateState Read() => new(
        _time.GetUtcNow(),
        [.. _sources.SelectMany(static source => source.ListLifetimes())],
        [.. _sources.Select(static source => source.FileError).OfType<string>()]);

    private IEnumerable<Measurement<long>> MeasureExpiries() => Read().Lifetimes
        .GroupBy(static lifetime => lifetime.Setting, static lifetime => lifetime.NotAfter.ToUnixTimeSeconds(), StringComparer.Ordinal)
        .Select(static expiries => new Measurement<long>(expiries.Min(), new KeyValuePair<string, object?>("setting", expiries.Key)));
}
