using DaprDynamo.Node.Health;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public sealed class TlsRulesTests
{
    private const string PeerCertificate = "Kestrel:Endpoints:Peer:Certificate";

    [Theory]
    [InlineData(3650, 31, false)]
    [InlineData(3650, 29, true)]
    [InlineData(90, 29, false)]
    [InlineData(90, 17, true)]
    [InlineData(1, 0.3, false)]
    [InlineData(1, -1, true)]
    public void Certificate_is_a_problem_once_its_renewal_is_overdue(double lifetimeDays, double daysLeft, bool isProblem) =>
        Assert.Equal(isProblem, TlsRules.List(WithCertificate(PeerCertificate, lifetimeDays, daysLeft), "node-1").Any());

    [Theory]
    [InlineData(PeerCertificate, -1, true)]
    [InlineData(PeerCertificate, 0.001, true)]
    [InlineData(PeerCertificate, 1, false)]
    [InlineData("CONSUL_CLIENT_CERT", -1, false)]
    public void Only_the_expiry_of_the_peer_certificate_prevents_a_restart(string setting, double daysLeft, bool isPrevented) =>
        Assert.Equal(isPrevented, TlsRules.ListRestartObstacles(WithCertificate(setting, 90, daysLeft), "node-1", []).Count > 0);

    internal static TlsFacts WithCertificate(string setting, double lifetimeDays, double daysLeft)
    {
        var now = DateTimeOffset.UnixEpoch;
        var expiry = now.AddDays(daysLeft);
        return TlsFacts.None with { Certificates = new(now, [new(setting, "CN=node", expiry.AddDays(-lifetimeDays), expiry)], []) };
    }
}
