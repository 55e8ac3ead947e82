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

    /// <summary>
    /// How long Init waits for a cluster that it has never reached with the given settings. A sidecar neither sends its <c>initTimeout</c>
    /// nor cancels Init: it waits for the result, and then fails if that came too late. This limit therefore caps <c>initTimeout</c>, and
    /// is also how long a sidecar with a wrong address hangs.
    /// </summary>
    internal TimeSpan MaxInitWait { get; set; } = TimeSpan.FromMinutes(1);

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
    internal void ForgetThisRun() => Write(_loaded.Where(loaded => ReferenceEquals(loaded, _components[loaded.Saved.Name])));

    /// <summary>Returns the client for a request, and records that the connection uses the component.</summary>
    /// <exception cref="RpcException">No sidecar has initialized the component.</exception>
    internal DaprDynamoClient Use(string name, SidecarConnection connection)
    {
        var component = _components.GetValueOrDefault(name) ?? throw StateErrors.Misconfigured(
            $"The state store has no settings for the component '{name}'. Restart the sidecar, so that it sends them again.");
        connection.RecordUse(name);
        return component.Client.Keys;
    }

    /// <summary>Checks a component's settings against its cluster, persists them, and starts to use them.</summary>
    /// <exception cref="RpcException">The settings are wrong, or conflict with those in use. Nothing was changed.</exception>
    internal async Task InitAsync(string name, ClusterSettings settings, SidecarConnection connection, CancellationToken cancellationToken)
    {
        // Probe outside the lock, so that an unreachable cluster does not delay the sidecars of other clusters.
        var workedEarlier = _components.GetValueOrDefault(name)?.Saved.Settings == settings;
        var probe = workedEarlier
            ? await connector.ProbeAsync(settings, cancellationToken)
            : await WaitForClusterAsync(name, settings, cancellationToken);
        ThrowIfSettingsWrong(settings, probe, workedEarlier);
        var sidecar = connection.FindProcess();
        await _initLock.WaitAsync(cancellationToken);
        try
        {
            var current = _components.GetValueOrDefault(name);
            var otherSidecars = current?.Saved.Sidecars.Where(other => other != sidecar && other.IsRunning()).ToList() ?? [];
            var client = current is null
                ? CreateClient(settings, probe.Members)
                : await ChooseClientAsync(current, settings, probe.Members, otherSidecars, connection, cancellationToken);
            Save(new Component(new(name, settings, sidecar is null ? otherSidecars : [.. otherSidecars, sidecar]), client));
            connection.RecordUse(name);
            LogInitialized(name, settings.Nodes);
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

        if (workedEarlier)
        {
            return;
        }

        if (probe.Failure is { } failure)
        {
            throw new RpcException(new(
                StatusCode.Unavailable, $"No DaprDynamo node responds at {settings.Nodes}. Check 'nodes'. {failure.Message}"));
        }

        if (probe.Clusters.Count > 1)
        {
            throw new RpcException(new(
                StatusCode.InvalidArgument, $"The nodes at {settings.Nodes} belong to different clusters. Check 'nodes'."));
        }
    }

    /// <summary>Probes until a node responds, or <see cref="MaxInitWait"/> has passed.</summary>
    private async Task<ProbeResult> WaitForClusterAsync(string name, ClusterSettings settings, CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        wait.CancelAfter(MaxInitWait);
        var probe = await connector.ProbeAsync(settings, cancellationToken);
        if (probe.Failure is { IsTransient: true } failure)
        {
            LogWaiting(name, settings.Nodes, failure.Message);
        }

        while (probe.Failure is { IsTransient: true } && !wait.IsCancellationRequested)
        {
            await Task.Delay(ProbeInterval, cancellationToken);
            probe = await connector.ProbeAsync(settings, cancellationToken);
        }

        return probe;
    }

    /// <summary>Returns the client with which an existing component continues after Init.</summary>
    /// <exception cref="RpcException">The settings would redirect other sidecars to another cluster.</exception>
    private async Task<ClusterClient> ChooseClientAsync(
        Component current,
        ClusterSettings settings,
        ClusterMembers? members,
        List<SidecarProcess> otherSidecars,
        SidecarConnection connection,
        CancellationToken cancellationToken)
    {
        var (name, currentSettings, _, _) = current.Saved;
        var isUnchanged = currentSettings == settings;
        var hasSameUrls = currentSettings.Nodes == settings.Nodes;
        var currentMembers = current.Client.Members;
        if (currentMembers is null && !hasSameUrls)
        {
            currentMembers = (await connector.ProbeAsync(currentSettings, cancellationToken)).Members;
        }

        var areBothIdentified = members is not null && currentMembers is not null;
        var isSameCluster = areBothIdentified ? members!.ClusterId == currentMembers!.ClusterId : hasSameUrls;
        if (isSameCluster)
        {
            // Keep a client that knows the members, because it also knows their health.
            return isUnchanged && currentMembers is not null ? current.Client : CreateClient(settings, members ?? currentMembers);
        }

        Task othersClosed = Task.WhenAll(connections.FindUsersOf(name).Where(user => user != connection).Select(user => user.Closed));
        await othersClosed.WaitAsync(CloseTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (otherSidecars.Count == 0 && othersClosed.IsCompleted)
        {
            return CreateClient(settings, members);
        }

        if (hasSameUrls)
        {
            // The addresses that all these sidecars list now lead to another cluster. A new token can only be meant for that one.
            // Otherwise, the current client decides: it switches only if its own cluster has gone.
            return isUnchanged ? current.Client : CreateClient(settings, members);
        }

        var user = otherSidecars is [var first, ..] ? $"Another sidecar (process {first.Id})" : "Another sidecar";
        var relation = areBothIdentified ? "belong to another cluster" : "could not be confirmed to belong to that cluster";
        throw new RpcException(new(
            StatusCode.AlreadyExists,
            $"{user} uses the component '{name}' with the cluster at {currentSettings.Nodes}. The nodes at {settings.Nodes} {relation}. "
            + "Rename this component, or stop all sidecars that use the name."));
    }

    private ClusterClient CreateClient(ClusterSettings settings, ClusterMembers? members) =>
        connector.CreateClient(settings, members, SaveMembers);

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

    private sealed record Component(SavedComponent Saved, ClusterClient Client);
}
