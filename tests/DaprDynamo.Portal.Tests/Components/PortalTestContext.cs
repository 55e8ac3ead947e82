using Bunit;
using DaprDynamo.Client;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Workflows;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using MudBlazor.Services;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components;

/// <summary>
/// The base class of component tests. It registers the portal's services with a fake three-node cluster and a user who has write access.
/// </summary>
public abstract class PortalTestContext : BunitContext
{
    private readonly TempFolder _folder = new();
    private readonly IDisposable _storeSubscription;

    // The setting is global. bUnit's default of one second is too short for a busy machine.
    static PortalTestContext() => DefaultWaitTimeout = TestTimeout.Max;

    /// <param name="addServices">Registers additional services that only some tests need.</param>
    protected PortalTestContext(Action<IServiceCollection>? addServices = null)
    {
        var options = new PortalOptions { DataDirectory = _folder.Path, ProxyTimeoutMs = (int)TestTimeout.Max.TotalMilliseconds };
        JSInterop.Mode = JSRuntimeMode.Loose;
        User = FakeUser.Register(Services);
        Cluster.Update(_ => TestSnapshots.Of(3));
        Audit = new AuditLog(options, Cluster, TimeProvider.System, NullLogger<AuditLog>.Instance);
        Services.AddMudServices();
        Services.AddSingleton(options);
        Services.AddSingleton(TimeProvider.System);
        Services.AddSingleton(Cluster);
        Services.AddSingleton(Traces);
        Services.AddSingleton(Events);
        Services.AddSingleton(Activity);
        Services.AddSingleton(Audit);
        var stores = new LiveStores(Cluster, Traces, Events, Activity);
        Publisher = new SnapshotPublisher(stores, TimeProvider.System, NullLogger<SnapshotPublisher>.Instance);

        // Publish every change synchronously, so that a test can change a store and then render.
        _storeSubscription = stores.Subscribe(Publisher.Publish);
        Publisher.Publish();
        Services.AddSingleton(Publisher);
        Services.AddSingleton<PageVisibility>();
        Services.AddSingleton<PortalSearch>();
        Services.AddSingleton<MetricsViewCache>();
        Services.AddSingleton<TimelineCache>();
        Services.AddSingleton(new DaprDynamoAdminClient(Nodes, timeout: TestTimeout.Max));
        Services.AddSingleton(_ => new FailoverHandler(Nodes, options, Cluster, new StoppedClock(), NullLogger<FailoverHandler>.Instance));
        Services.AddSingleton<DiagnosticsPoller>();
        Services.AddSingleton<PortalKeys>();
        Services.AddSingleton<ReplicaReader>();
        Services.AddSingleton<KeyPageReader>();
        Services.AddSingleton<MatchReader>();
        Services.AddSingleton<KeyEventReader>();
        Services.AddSingleton<KeyWatchHub>();
        Services.AddSingleton<IStateSource>(State);
        Services.AddScoped<AuditedKeyWriter>();
        Services.AddScoped<KeyScript>();
        Services.AddSingleton(provider => new PortalHistory(
            stores, options with { HistoryHours = 0 }, provider.GetRequiredService<TimeProvider>(), NullLogger<PortalHistory>.Instance));
        Services.AddSingleton<Demo>();
        // Register the service that starts nodes. It is null unless a test sets it, because only a local cluster has one.
        Services.AddTransient(_ => Starter!);
        addServices?.Invoke(Services);
        // This call must come last: bUnit accepts no more service registrations after it.
        SetRendererInfo(new RendererInfo("Server", isInteractive: true));
    }

    private protected SnapshotPublisher Publisher { get; }

    private protected FakeNodes Nodes { get; } = new();

    private protected FakeStateSource State { get; } = new();

    private protected INodeStarter? Starter { get; set; }

    private protected LiveCluster Cluster { get; } = new();

    private protected TraceLog Traces { get; } = new();

    private protected EventLog Events { get; } = new();

    private protected ActivityLog Activity { get; } = new();

    private protected AuditLog Audit { get; }

    private protected FakeUser User { get; }

    private protected NavigationManager Navigation => Services.GetRequiredService<NavigationManager>();

    /// <summary>Navigates on the renderer's dispatcher. From another thread, a busy dispatcher would only queue the navigation.</summary>
    private protected void NavigateTo(string url) =>
#pragma warning disable RS0030 // This method replaces the banned one.
        Renderer.Dispatcher.InvokeAsync(() => Navigation.NavigateTo(url)).GetAwaiter().GetResult();
#pragma warning restore RS0030

    /// <summary>Stores a snapshot in the history as the state at a past time. It counts as current for two minutes at most.</summary>
    private protected void AddPastSnapshot(PortalSnapshot snapshot, DateTimeOffset at) =>
        Services.GetRequiredService<PortalHistory>().SaveSnapshotAsync(snapshot, at).GetAwaiter().GetResult();

    /// <summary>Returns the latest ten audit entries as "who: what: outcome", newest first.</summary>
    private protected async Task<IEnumerable<string>> ReadAuditAsync() =>
        (await Audit.ReadLatestAsync(10)).Select(entry => $"{entry.Who}: {entry.What}: {entry.Outcome}");

    protected override async ValueTask DisposeAsyncCore()
    {
        // If a handler throws after its first await, bUnit reports that only to a later wait, which a test may not have.
        var unhandled = Renderer.UnhandledException.IsCompleted ? await Renderer.UnhandledException : null;

        await base.DisposeAsyncCore();
        _storeSubscription.Dispose();
        Publisher.Dispose();
        _folder.Dispose();
        Assert.Null(unhandled);
    }
}
