using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Tests that a hanging disk blocks neither the portal's start nor its pages, and that pages say what is missing.</summary>
public sealed class HangingDiskTests : PortalTestContext
{
    private readonly FakeTimeProvider _time = new(TestRequests.Start);
    private readonly Holder _holder;

    public HangingDiskTests()
        : this(new Holder())
    {
    }

    private HangingDiskTests(Holder holder)
        : base(services => services.AddSingleton(_ => holder.History!)) => _holder = holder;

    [Fact]
    public async Task History_that_hangs_while_opening_is_unavailable_until_the_disk_responds()
    {
        using var disk = new HangingLogger<PortalHistory>();
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, HistoryFile.FileName), new string('x', 10_000));

        var opening = Task.Run(() => Open(folder, disk));
        await disk.Blocked.WithTimeoutAsync();
        _time.Advance(DiskGate.StallTimeout);
        using var history = await opening.WithTimeoutAsync();

        _holder.History = history;
        var notice = Render<HistoryNotice>();
        Assert.Contains("History is unavailable", notice.Markup, StringComparison.Ordinal);
        var found = await Services.GetRequiredService<PortalSearch>().FindAsync(TestRequests.TraceId, false, CancellationToken.None);
        Assert.Contains(found, result => result.Kind == "history is unavailable");

        disk.Release();
        notice.WaitForState(() => notice.Markup.Contains("available again", StringComparison.Ordinal));
        await history.SaveAsync(HistoryRig.SnapshotOfCluster("first"));
        Assert.True(history is { Oldest: not null, Retention.IsOnDisk: true });
    }

    [Fact]
    public async Task Hanging_query_and_those_behind_it_return_the_traces_in_memory()
    {
        using var disk = new HangingLogger<PortalHistory>();
        using var folder = new TempFolder();
        using var history = Open(folder, NullLogger<PortalHistory>.Instance);
        Traces.Add("node-1", [TestRequests.Put(1)]);

        var hanging = history.Database.ReadAsync(_ => disk.Hang(), CancellationToken.None);
        var queued = history.FindTracesAsync(TestRequests.TraceId, CancellationToken.None);
        await disk.Blocked.WithTimeoutAsync();
        _time.Advance(DiskGate.StallTimeout);

        Assert.False(await hanging.WithTimeoutAsync());
        Assert.Single(await queued.WithTimeoutAsync());
        Assert.Contains("History is unavailable", history.Retention.StorageSummary, StringComparison.Ordinal);

        // Let the operation end, so that the database can be closed before its folder is deleted.
        disk.Release();
        await history.Database.WriteAsync(static _ => { });
    }

    private PortalHistory Open(TempFolder folder, ILogger<PortalHistory> logger) =>
        new(new LiveStores(Cluster, Traces, Events, Activity), new PortalOptions { DataDirectory = folder.Path }, _time, logger);

    // Lets a test provide the history after the services have been registered.
    private sealed class Holder
    {
        internal PortalHistory? History { get; set; }
    }
}
