using System.Collections.Immutable;
using System.Runtime.Versioning;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore.Configuration;
using DaprDynamo.StateStore.Sockets;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore.Components;

/// <summary>
/// Maps each component name to the client of its cluster. A request carries only the name, not the application's ID. All sidecars that use
/// one name therefore share its settings, and one sidecar must not be able to redirect the others to another cluster.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed partial class ComponentRegistry(
    ComponentsFile file,
    ClusterConnector connector,
    SidecarConnections connections,
    WriteSettlement settlement,
    IHostApplicationLifetime lifetime,
    ILogger<ComponentRegistry> logger)
    : IHostedService, IDisposable
{
    private const int MaxComponents = 1000;

    // A sidecar that reloads a component closes the old connection first, but the new Init can be processed before the close.
    internal static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _initLock = new(1, 1);

    // Guards the file and changes of the components, because clients save their members without the Init lock.
    private readonly Lock _saveLock = new();
    private volatile ImmutableDictionary<string, Component> _components = ImmutableDictionary<string, Component>.Empty;
    private IReadOnlyList<Component> _loaded = [];
    private bool _isStopped;

    /// <summary>Loads the components of an earlier run. The host calls this before it serves requests.</summary>
    /// <exception cref="StartupFailureException">The saved settings are not accessible.</exception>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            _loaded = [.. file.Read().Select(saved => new Component(saved, CreateClient(saved.Settings, saved.Members)))];
            _components = _components.SetItems(_loaded.Select(static component => KeyValuePair.Create(component.Saved.Name, component)));
        }
        catch (Exception failure) when (failure is JsonException or ArgumentException)
        {
            // Start anyway, because restarting the sidecars repairs the file.
            LogSettingsCorrupt(file.FullPath);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StartupFailureException($"Cannot use {file.FullPath}. {failure.Message}", failure);
        }

        settlement.LatestLimit = new(Path.GetDirectoryName(file.FullPath)!, logger);

        // Without saved components, no sidecar has used this folder, or it must restart before it can write again.
        if (_loaded.Count > 0)
        {
            settlement.WaitForEarlierRun();
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_saveLock)
        {
            _isStopped = true;
        }

        return Task.CompletedTask;
    }

    public void Dispose() => _initLock.Dispose();

    /// <summary>Removes the components that sidecars initialized during this run from the file. The host must have stopped.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    internal void ForgetThisRun()
    {
        Write(_loaded.Where(loaded => ReferenceEquals(loaded, _components[loaded.Saved.Name])));
        settlement.LatestLimit?.Delete();
    }

    /// <summary>Returns what serves a request, and records that the connection uses the component.</summary>
    /// <exception cref="RpcException">No sidecar has initialized the component.</exception>
    internal ComponentUse Use(string name, SidecarConnection connection)
    {
        var component = _components.GetValueOrDefault(name) ?? throw StateErrors.Misconfigured(
            $"The state store has no settings for the component '{name}'. Restart the sidecar, so that it sends them again.");
        connection.RecordUse(name);
        var saved = component.Saved;
        return new(component.Client.Keys, new(saved.Settings.OutboxKeyPrefix), saved.PacksWorkflows) { IsEncrypted = saved.IsEncrypted };
    }

    internal bool IsActorStore(string name) => _components.GetValueOrDefault(name)?.Saved.IsActorStore ?? false;

    /// <summary>Checks a component's settings against its cluster, persists them, and starts to use them.</summary>
    /// <exception cref="RpcException">The settings are wrong, or conflict with those in use. Nothing was changed.</exception>
    internal async Task InitAsync(
        string name, ComponentEntries entries, SidecarConnection connection, CancellationToken cancellationToken)
    {
        var (settings, maxWait, isActorStore, packsWorkflows) = entries;

        // Probe outside the lock, so that an unreachable cluster does not delay the sidecars of other clusters.
        var probes = await WaitForClusterAsync(name, settings, maxWait, cancellationToken);
        var sidecar = connection.FindProcess();
        await _initLock.WaitAsync(cancellationToken);
        try
        {
            var current = _components.GetValueOrDefault(name);
            ThrowIfSettingsWrong(settings, probes.New, workedEarlier: current?.Saved.Settings == settings);
            if (probes.New.Clusters.Count > 1)
            {
                LogSeveralClusters(name, settings.Nodes);
            }

            var otherSidecars = current?.Saved.Sidecars.Where(other => other != sidecar && other.IsRunning()).ToList() ?? [];
            var (chosen, client) = current is null
                ? (settings, CreateClient(settings, probes.New.Members))
                : await ChooseSettingsAsync(current, settings, probes, otherSidecars, connection, cancellationToken);
            var isShared = otherSidecars.Count > 0 || connections.FindUsersOf(name).Any(user => user != connection);
            var saved = new SavedComponent(name, chosen, sidecar is null ? otherSidecars : [.. otherSidecars, sidecar])
            {
                IsActorStore = isActorStore || IsActorStore(name),
                PacksWorkflows = packsWorkflows ?? current?.Saved.PacksWorkflows ?? false,
                IsEncrypted = entries.IsEncrypted || (isShared && current is { Saved.IsEncrypted: true }),
            };
            Save(new Component(saved, client));
            connection.RecordUse(name);
            LogInitialized(name, chosen.Nodes);
            if (current is { Saved.IsActorStore: true } && current.Saved.PacksWorkflows != saved.PacksWorkflows)
            {
                LogLayoutChanged(name, saved.PacksWorkflows ? ClusterSettings.PackedLayout : ClusterSettings.UnpackedLayout);
            }
        }
        finally
        {
            _initLock.Release();
        }
    }

    /// <summary>
    /// Rejects settings with which the cluster cannot be used. Settings that worked earlier are accepted while the cluster is unreachable,
    /// so that an outage does not keep a sidecar from restarting.
    /// </summary>
    private static void ThrowIfSettingsWrong(ClusterSettings settings, ProbeResult probe, bool workedEarlier)
    {
        if (probe.Failure is DaprDynamoUnauthorizedException)
        {
            var cause = settings.ApiToken is null ? "requires a token, but 'apiToken' is missing or empty" : "rejected 'apiToken'";
            throw new RpcException(new(StatusCode.InvalidArgument, $"The cluster at {settings.Nodes} {cause}."));
        }

        if (probe.Failure is { } failure && !workedEarlier)
        {
            throw new RpcException(new(
                StatusCode.Unavailable, $"No DaprDynamo node responds at {settings.Nodes}. Check 'nodes'. {failure.Message}"));
        }
    }

    /// <summary>Probes until a node responds, or <paramref name="maxWait"/> has passed. Settings that worked earlier do not wait.</summary>
    private async Task<Probes> WaitForClusterAsync(
        string name, ClusterSettings settings, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        wait.CancelAfter(maxWait);
        for (var attempt = 1; ; attempt++)
        {
            // The two probes run concurrently, because the sidecar would not wait for one after the other.
            var current = _components.GetValueOrDefault(name)?.Saved.Settings;
            var currentProbe = current is null || current == settings ? null : connector.ProbeAsync(current, cancellationToken);
            var probe = await connector.ProbeAsync(settings, cancellationToken);
            var probes = new Probes(probe, current, currentProbe is null ? null : await currentProbe);
            var mayWait = current != settings && maxWait > TimeSpan.Zero && !wait.IsCancellationRequested;
            if (!mayWait || probe.Failure is not { IsTransient: true } failure)
            {
                return probes;
            }

            if (attempt == 1)
            {
                LogWaiting(name, settings.Nodes, failure.Message);
            }

            await Task.Delay(ProbeInterval, cancellationToken);
        }
    }

    /// <summary>Returns the settings and the client with which an existing component continues after Init.</summary>
    /// <exception cref="RpcException">The settings could redirect other sidecars to another cluster, or reduce their rights.</exception>
    private async Task<(ClusterSettings Settings, ClusterClient Client)> ChooseSettingsAsync(
        Component current,
        ClusterSettings settings,
        Probes probes,
        List<SidecarProcess> otherSidecars,
        SidecarConnection connection,
        CancellationToken cancellationToken)
    {
        var (name, currentSettings) = (current.Saved.Name, current.Saved.Settings);
        var members = probes.New.Members;
        if (currentSettings == settings)
        {
            // A client that has not chosen its cluster yet is replaced, so that it falls back to the newest members.
            return (settings, current.Client.HasChosenCluster || members is null ? current.Client : CreateClient(settings, members));
        }

        // Another Init may have replaced the settings that were probed.
        var currentProbe = probes.CurrentSettings == currentSettings ? probes.Current : null;
        var change = new SettingsChange(currentSettings, current.Client.Members?.ClusterId, currentProbe, settings, probes.New);
        if (change.FindConflict() is not { } conflict)
        {
            return (settings, CreateClient(settings, members));
        }

        Task othersClosed = Task.WhenAll(connections.FindUsersOf(name).Where(user => user != connection).Select(user => user.Closed));
        await othersClosed.WaitAsync(CloseTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (otherSidecars.Count == 0 && othersClosed.IsCompleted)
        {
            return (settings, CreateClient(settings, members));
        }

        // A rejection would stop every sidecar that reloads the file. With a URL in common, the current settings can serve this one too.
        if (change.CanKeepCurrent)
        {
            LogNodesKept(name, currentSettings.Nodes, settings.Nodes);
            return (currentSettings, current.Client);
        }

        var user = otherSidecars is [var first, ..] ? $"Another sidecar (process {first.Id})" : "Another sidecar";
        throw new RpcException(new(
            StatusCode.AlreadyExists,
            $"{user} uses the component '{name}' with {conflict}. Rename this component, or stop all sidecars that use the name."));
    }

    private ClusterClient CreateClient(ClusterSettings settings, ClusterMembers? members) =>
        connector.CreateClient(settings, members, settlement.Abandoned, SaveMembers);

    /// <summary>Keeps the saved members current, because a cluster can replace all of its nodes while a sidecar runs.</summary>
    private void SaveMembers()
    {
        try
        {
            lock (_saveLock)
            {
                // A discovery can outlast the host. The file may then belong to another state store, or have been deleted on purpose.
                if (!_isStopped)
                {
                    Write(_components.Values);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogMembersNotSaved(file.FullPath, failure.Message);
        }
    }

    /// <summary>Persists a component before requests can use it, so that a restart never returns to older settings.</summary>
    private void Save(Component component)
    {
        var components = _components.SetItem(component.Saved.Name, component);
        if (components.Count > MaxComponents)
        {
            throw new RpcException(new(
                StatusCode.ResourceExhausted,
                $"The state store already has {MaxComponents} components. Delete {file.FullPath}, and restart it and its sidecars."));
        }

        try
        {
            lock (_saveLock)
            {
                Write(components.Values);
                _components = components;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RpcException(new(StatusCode.Internal, $"The state store cannot write {file.FullPath}. {failure.Message}"));
        }
    }

    private void Write(IEnumerable<Component> components) =>
        file.Write(components.Select(static each => each.Saved with { Members = each.Client.Members }));

    [LoggerMessage(EventName = "ComponentInitialized", Level = LogLevel.Information, Message = "Component {Component} uses {Nodes}")]
    private partial void LogInitialized(string component, string nodes);

    [LoggerMessage(
        EventName = "ComponentLayoutChanged",
        Level = LogLevel.Information,
        Message = "New workflows of component {Component} are now {Layout}, for all sidecars that use the name")]
    private partial void LogLayoutChanged(string component, string layout);

    [LoggerMessage(
        EventName = "ComponentSettingsCorrupt",
        Level = LogLevel.Warning,
        Message = "Ignoring {Path}, which is corrupt. Restart the sidecars, so that they send their settings again")]
    private partial void LogSettingsCorrupt(string path);

    [LoggerMessage(
        EventName = "ComponentWaiting",
        Level = LogLevel.Warning,
        Message = "Component {Component} is waiting for a node at {Nodes}: {Reason}")]
    private partial void LogWaiting(string component, string nodes, string reason);

    [LoggerMessage(
        EventName = "ComponentMembersNotSaved",
        Level = LogLevel.Warning,
        Message = "Cannot save the clusters' members in {Path}, so failover after a restart may use outdated ones: {Reason}")]
    private partial void LogMembersNotSaved(string path, string reason);

    [LoggerMessage(
        EventName = "ComponentListsSeveralClusters",
        Level = LogLevel.Warning,
        Message = "The nodes of component {Component} at {Nodes} belong to different clusters. Remove the wrong URLs from 'nodes'")]
    private partial void LogSeveralClusters(string component, string nodes);

    [LoggerMessage(
        EventName = "ComponentNodesKept",
        Level = LogLevel.Warning,
        Message = "Component {Component} keeps using {Nodes}, because {NewNodes} could not be confirmed to lead to the same cluster. "
            + "To apply the change, stop all sidecars that use the name, and start them again")]
    private partial void LogNodesKept(string component, string nodes, string newNodes);

    private sealed record Component(SavedComponent Saved, ClusterClient Client);

    /// <param name="New">The probe of the settings that Init received.</param>
    /// <param name="CurrentSettings">The component's settings at that time; null if it had none.</param>
    /// <param name="Current">The probe of those settings; null unless they differ from the new ones.</param>
    private sealed record Probes(ProbeResult New, ClusterSettings? CurrentSettings, ProbeResult? Current);
}
