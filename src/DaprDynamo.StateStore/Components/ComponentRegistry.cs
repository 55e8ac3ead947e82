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
    ComponentsFile file, ClusterConnector connector, SidecarConnections connections, ILogger<ComponentRegistry> logger)
    : IHostedService, IDisposable
{
    private const int MaxComponents = 1000;

    // A sidecar that reloads a component closes the old connection first, but the new Init can be processed before the close.
    internal static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _initLock = new(1, 1);
    private volatile ImmutableDictionary<string, Component> _components = ImmutableDictionary<string, Component>.Empty;
    private IReadOnlyList<Component> _loaded = [];

    /// <summary>Loads the components of an earlier run. The host calls this before it serves requests.</summary>
    /// <exception cref="StartupFailureException">The saved settings are not accessible.</exception>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            _loaded = [.. file.Read().Select(saved => new Component(saved, connector.CreateClient(saved.Settings)))];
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

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _initLock.Dispose();

    /// <summary>Removes the components that sidecars initialized during this run from the file. The host must have stopped.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    internal void ForgetThisRun() =>
        file.Write(_loaded.Where(loaded => ReferenceEquals(loaded, _components[loaded.Saved.Name])).Select(static kept => kept.Saved));

    /// <summary>Returns the client for a request, and records that the connection uses the component.</summary>
    /// <exception cref="RpcException">No sidecar has initialized the component.</exception>
    internal DaprDynamoClient Use(string name, SidecarConnection connection)
    {
        var component = _components.GetValueOrDefault(name) ?? throw StateErrors.Misconfigured(
            $"The state store has no settings for the component '{name}'. Restart the sidecar, so that it sends them again.");
        connection.RecordUse(name);
        return component.Client;
    }

    /// <summary>Checks a component's settings against its cluster, persists them, and starts to use them.</summary>
    /// <exception cref="RpcException">The settings are wrong, or conflict with those in use. Nothing was changed.</exception>
    internal async Task InitAsync(string name, ClusterSettings settings, SidecarConnection connection, CancellationToken cancellationToken)
    {
        // Probe outside the lock, so that an unreachable cluster does not delay the sidecars of other clusters. The two probes run
        // concurrently, because the sidecar would not wait for one after the other.
        var outdatedProbe = FindOutdatedSettingsAsync(name, settings, cancellationToken);
        var probeFailure = await connector.ProbeAsync(settings, cancellationToken);
        var outdated = await outdatedProbe;
        var sidecar = connection.FindProcess();
        await _initLock.WaitAsync(cancellationToken);
        try
        {
            var current = _components.GetValueOrDefault(name);
            var isUnchanged = current?.Saved.Settings == settings;
            ThrowIfSettingsWrong(settings, probeFailure, isUnchanged);
            var otherSidecars = current?.Saved.Sidecars.Where(other => other != sidecar && other.IsRunning()).ToList() ?? [];
            if (current is not null && !isUnchanged && current.Saved.Settings != outdated)
            {
                await ThrowIfConflictingAsync(current, settings, otherSidecars, connection, cancellationToken);
            }

            var saved = new SavedComponent(name, settings, sidecar is null ? otherSidecars : [.. otherSidecars, sidecar]);
            Save(new Component(saved, isUnchanged ? current!.Client : connector.CreateClient(settings)));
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
    private static void ThrowIfSettingsWrong(ClusterSettings settings, DaprDynamoException? probeFailure, bool workedEarlier)
    {
        if (probeFailure is DaprDynamoUnauthorizedException)
        {
            var cause = settings.ApiToken is null ? "requires a token, but 'apiToken' is missing or empty" : "rejected 'apiToken'";
            throw new RpcException(new(StatusCode.InvalidArgument, $"The cluster at {settings.Nodes} {cause}."));
        }

        if (probeFailure is not null && !workedEarlier)
        {
            throw new RpcException(new(
                StatusCode.Unavailable, $"No DaprDynamo node responds at {settings.Nodes}. Check 'nodes'. {probeFailure.Message}"));
        }
    }

    /// <summary>Detects the rotation of a token, which may change the settings of a component that other sidecars use.</summary>
    /// <returns>The current settings if only their token differs, and the nodes reject it; otherwise null.</returns>
    private async Task<ClusterSettings?> FindOutdatedSettingsAsync(
        string name, ClusterSettings settings, CancellationToken cancellationToken)
    {
        var current = _components.GetValueOrDefault(name)?.Saved.Settings;
        if (current is null || current == settings || current.Nodes != settings.Nodes)
        {
            return null;
        }

        return await connector.ProbeAsync(current, cancellationToken) is DaprDynamoUnauthorizedException ? current : null;
    }

    /// <summary>Rejects new settings for a component that another sidecar uses.</summary>
    private async Task ThrowIfConflictingAsync(
        Component current,
        ClusterSettings settings,
        List<SidecarProcess> otherSidecars,
        SidecarConnection connection,
        CancellationToken cancellationToken)
    {
        var (name, currentSettings, _) = current.Saved;
        Task othersClosed = Task.WhenAll(connections.FindUsersOf(name).Where(user => user != connection).Select(user => user.Closed));
        await othersClosed.WaitAsync(CloseTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (otherSidecars.Count > 0 || !othersClosed.IsCompleted)
        {
            var user = otherSidecars is [var first, ..] ? $"Another sidecar (process {first.Id})" : "Another sidecar";
            var difference = currentSettings.Nodes == settings.Nodes ? "another 'apiToken'" : $"the nodes {currentSettings.Nodes}";
            throw new RpcException(new(
                StatusCode.AlreadyExists,
                $"{user} uses the component '{name}' with {difference}. Rename this component, or stop all sidecars that use the name."));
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
            file.Write(components.Values.Select(static each => each.Saved));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RpcException(new(StatusCode.Internal, $"The state store cannot write {file.FullPath}. {failure.Message}"));
        }

        _components = components;
    }

    [LoggerMessage(EventName = "ComponentInitialized", Level = LogLevel.Information, Message = "Component {Component} uses {Nodes}")]
    private partial void LogInitialized(string component, string nodes);

    [LoggerMessage(
        EventName = "ComponentSettingsCorrupt",
        Level = LogLevel.Warning,
        Message = "Ignoring {Path}, which is corrupt. Restart the sidecars, so that they send their settings again")]
    private partial void LogSettingsCorrupt(string path);

    private sealed record Component(SavedComponent Saved, DaprDynamoClient Client);
}
