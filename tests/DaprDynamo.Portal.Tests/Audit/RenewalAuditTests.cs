using System.Globalization;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.Portal.Tests.Audit;

public sealed class RenewalAuditTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly AuditLog _log;
    private readonly RenewalAudit _renewals;

    public RenewalAuditTests()
    {
        _log = new AuditLog(
            new PortalOptions { DataDirectory = _folder.Path }, new LiveCluster(), TimeProvider.System, NullLogger<AuditLog>.Instance);
        _renewals = new RenewalAudit(_log, TimeProvider.System);
    }

    public void Dispose()
    {
        _renewals.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Repeated_renewals_are_summarized_and_flushed_on_shutdown()
    {
        for (var read = 0; read < AuditSummarizer.MaxEntriesBeforeSummarizing + 100_000; read++)
        {
            _renewals.Record("operator", "10.0.0.9", "renew keys", "renew key a", "done");
        }

        await _renewals.StopAsync(CancellationToken.None);

        var entries = await _log.ReadLatestAsync(int.MaxValue);
        Assert.Equal(AuditSummarizer.MaxEntriesBeforeSummarizing + 1, entries.Count);
        Assert.Equal("at least 100,000 more", Assert.Single(entries, entry => entry.What == "renew keys").Outcome);
    }

    [Fact]
    public async Task Audit_entries_for_renewals_use_bounded_space_and_do_not_evict_those_for_writes()
    {
        await _log.WriteAsync("operator", "delete key cart", "done", "10.0.0.9");
        var longText = new string('x', 64 * 1024);
        RecordFromDifferentAddresses(200, longText);

        await _renewals.StopAsync(CancellationToken.None);

        var entries = await _log.ReadLatestAsync(int.MaxValue);
        Assert.Contains(entries, entry => entry.What == "delete key cart");
        Assert.Contains(entries, entry => entry.What == longText);
        Assert.InRange(new DirectoryInfo(_folder.Path).GetFiles().Sum(file => file.Length), 1024 * 1024, 3 * 1024 * 1024);
    }

    [Fact]
    public async Task Entries_beyond_the_queue_limit_are_reported_as_dropped()
    {
        RecordFromDifferentAddresses(RenewalAudit.MaxQueuedEntries + 7, "renew key a");

        await _renewals.StopAsync(CancellationToken.None);

        var entries = await _log.ReadLatestAsync(int.MaxValue);
        Assert.Single(entries, entry => entry.Outcome.StartsWith("7 entries dropped", StringComparison.Ordinal));
    }

    private void RecordFromDifferentAddresses(int count, string what)
    {
        for (var number = 0; number < count; number++)
        {
            var address = string.Create(CultureInfo.InvariantCulture, $"10.1.{number / 250}.{number % 250}");
            _renewals.Record("operator", address, "renew keys", what, "done");
        }
    }
}
