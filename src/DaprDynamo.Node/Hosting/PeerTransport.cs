using Dapr.Client;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Transport.Carriers;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Discovery;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Hosting;

/// <summary>Registers the services for peer discovery (seeds or Consul) and peer transport (direct TCP or the Dapr sidecar).</summary>
internal static class PeerTransport
{
    private static readonly TimeSpan ConsulTimeout = TimeSpan.FromSeconds(3);

    internal static void AddPeerTransport(this IServiceCollection services)
    {
        services.AddSingleton(static provider => CreateTransportOptions(provider.GetRequiredService<MemoryPlan>()));
        services.AddSingleton(CreateIdentity);
        services.AddSidecar();
        services.AddSingleton<HostResolver>(HostAddresses.ResolveAsync);
        services.AddSingleton(CreateMembershipOptions);
        services.AddSingleton<PeerAuthorityFile>();
        services.AddSingleton<IReloadable>(static provider => provider.GetRequiredService<PeerAuthorityFile>());
        services.AddSingleton<ICertificateSource>(static provider => provider.GetRequiredService<PeerAuthorityFile>());
        services.AddSingleton<ICertificateSource, ConsulCertificates>();
        services.AddSingleton(CreateTls);
        services.AddSingleton(CreateCarrier);
        services.AddSingleton(CreateLinks);
        services.AddSingleton<IReplicaTransport>(static provider => provider.GetRequiredService<PeerLinks>());
        services.AddSingleton<IPeerRequestHandler>(static provider => provider.GetRequiredService<RunningNode>());
        services.AddSingleton<LinkServer>();
        services.AddSingleton<TcpLinkHandler>();
        services.AddPeerLinks();
        // Register LinkShutdown before RunningNode, so that it is stopped later: the host stops services in reverse order, and a node needs
        // its peer connections while it leaves the cluster.
        services.AddHostedService<LinkShutdown>();
        services.AddSingleton(CreateSidecarReadiness);
        services.AddSingleton(CreateConsulAgent);
        services.AddSingleton(CreateConsulNode);
        services.AddSingleton(CreateConsulRegistration);
        services.AddSidecarRegistration();

        // Choose the background services in a factory, because they depend on options that are not bound yet at registration time.
        services.AddHostedService(CreateBackgroundServices);
    }

    /// <summary>
    /// Maps the HTTP endpoints for peers: the gRPC link service with Dapr, or else the endpoint that reports the peer port.
    /// </summary>
    internal static IEndpointConventionBuilder MapPeers(this WebApplication app)
    {
        var options = app.Services.GetRequiredService<NodeOptions>();
        if (options.Transport == TransportKind.Dapr)
        {
            // The sidecar requests this at startup. An empty object tells it that the app hosts no actors.
            app.MapGet("/dapr/config", static () => new DaprAppConfiguration()).ExcludeFromDescription();
            return app.MapPeerLinks();
        }

        return app
            .MapGet(PeerPort.Path, (PeerEndpoint endpoint) => new PeerPort(options.NodeId, endpoint.Port, endpoint.Certificate is not null))
            .ExcludeFromDescription();
    }

    private static CompositeHostedService CreateBackgroundServices(IServiceProvider provider) =>
        provider.GetRequiredService<NodeOptions>() switch
        {
            { Transport: TransportKind.Dapr, Discovery: DiscoveryKind.Consul } =>
                new([provider.GetRequiredService<SidecarReadiness>(), provider.GetRequiredService<SidecarRegistration>()]),
            { Transport: TransportKind.Dapr } => new([provider.GetRequiredService<SidecarReadiness>()]),
            { Transport: TransportKind.Direct, Discovery: DiscoveryKind.Consul } =>
                new([provider.GetRequiredService<ConsulRegistration>()]),
            _ => new([]),
        };

    private static TransportOptions CreateTransportOptions(MemoryPlan memory) => new()
    {
        MaxSizeBytesInFlight = (int)memory[MemoryUse.LinkRequests],
        MaxReceivedSizeBytes = memory[MemoryUse.ReceivedRequests],
        MaxUnsentResponsesSizeBytes = (int)memory[MemoryUse.LinkResponses],
    };

    private static LinkIdentity CreateIdentity(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        var tokens = provider.GetRequiredService<NodeTokens>();
        return new(options.NodeId, provider.GetRequiredService<ClusterSettings>().HandshakeIdentity, () => tokens.Links)
        {
            ProcessId = (ulong)Random.Shared.NextInt64(1, long.MaxValue),
        };
    }

    private static MembershipOptions CreateMembershipOptions(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        var configuration = provider.GetRequiredService<IConfiguration>();
        var address = GetAdvertisedAddress(options, configuration);
        return new MembershipOptions
        {
            Settings = provider.GetRequiredService<ClusterSettings>(),
            NodeId = options.NodeId,
            Address = address,
            ProcessName = $"process {Environment.ProcessId} on {Environment.MachineName}",
            Zone = options.Zone,
            HasSimulatedZones = provider.GetService<SimulatedZones>() is not null,
            Discovery = options.Discovery == DiscoveryKind.Consul
                ? new ConsulDiscovery(
                    provider.GetRequiredService<ConsulAgent>(),
                    provider.GetRequiredService<ConsulNode>(),
                    // Read the storage generation lazily: the store is not open yet when services are constructed, but it is open by the
                    // time discovery runs.
                    () => provider.GetRequiredService<RunningNode>().StorageGeneration)
                : CreateSeedDiscovery(options, address, provider.GetRequiredService<HostResolver>()),
            Creation = Enum.Parse<ClusterCreation>(options.CreateCluster.ToString()),
            ReplacedNodeId = options.Replaces.Length > 0 ? options.Replaces : null,
            HoldsUpgrade = options.HoldUpgrade,
        };
    }

    /// <summary>
    /// Creates seed discovery. With Dapr, a seed is one app ID. Otherwise, a seed's DNS name may resolve to several nodes.
    /// </summary>
    private static IDiscovery CreateSeedDiscovery(NodeOptions options, Uri address, HostResolver resolveAsync)
    {
        var seeds = FixedSeeds.Create(options.Seeds, options.NodeId, address);
        return options.Transport == TransportKind.Dapr ? seeds : new DnsSeedDiscovery(seeds, resolveAsync);
    }

    /// <summary>Returns the address that the node advertises to its peers.</summary>
    /// <exception cref="StartupFailureException">
    /// Consul needs an address to register, but the node listens on a wildcard address or a dynamic port.
    /// </exception>
    private static Uri GetAdvertisedAddress(NodeOptions options, IConfiguration configuration)
    {
        if (options.Transport == TransportKind.Dapr)
        {
            return Invocation.AddressOf(options.NodeId);
        }

        if (options.AdvertisedAddress.Length > 0)
        {
            return new Uri(options.AdvertisedAddress);
        }

        var listening = AdvertisedAddressResolver.FirstListenAddress(configuration);
        var isWildcard = AdvertisedAddressResolver.ListensOnWildcard(configuration);
        if (options.Discovery == DiscoveryKind.Consul && (isWildcard || listening.Port == 0))
        {
            throw new StartupFailureException(
                $"The node listens on {(isWildcard ? "a wildcard address" : "a dynamic port")}, "
                + "but Consul needs the address where other nodes reach it: "
                + $"set {NodeOptions.Section}:{nameof(NodeOptions.AdvertisedAddress)}, for example to http://10.0.0.1:5081.",
                StartupFailure.ExitCodeBadOptions);
        }

        return isWildcard ? AdvertisedAddressResolver.ResolveWildcard(options.Seeds, listening) : listening;
    }

    private static PeerTls CreateTls(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        var endpoint = provider.GetRequiredService<PeerEndpoint>();
        var authorities = provider.GetRequiredService<PeerAuthorityFile>();
        return new PeerTls
        {
            TrustedAuthorities = () => authorities.Current,
            OwnCertificate = () => endpoint.Certificate,

            // A peer may announce its port over plain HTTP, so anyone on the network could otherwise downgrade the connection.
            IsTlsRequired = options.PeerTlsOnly ?? endpoint.UsesTls,
        };
    }

    private static ILinkCarrier CreateCarrier(IServiceProvider provider)
    {
        var transport = provider.GetRequiredService<TransportOptions>();
        if (provider.GetRequiredService<NodeOptions>().Transport != TransportKind.Dapr)
        {
            return new TcpCarrier(DirectHandler.CreateShortLived, transport, provider.GetRequiredService<PeerTls>());
        }

        var sidecar = provider.GetRequiredService<DaprSettings>();
        return new GrpcCarrier(appId => Invocation.CreateInvoker(sidecar, appId));
    }

    private static PeerLinks CreateLinks(IServiceProvider provider)
    {
        var readiness = provider.GetRequiredService<NodeOptions>().Transport == TransportKind.Dapr
            ? provider.GetRequiredService<SidecarReadiness>()
            : null;
        return new PeerLinks(
            provider.GetRequiredService<ILinkCarrier>(),
            provider.GetRequiredService<LinkIdentity>(),
            provider.GetRequiredService<TransportOptions>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<PeerLinks>>(),
            () => readiness?.NotReadyReason,
            () => readiness?.OutageReason);
    }

    private static SidecarReadiness CreateSidecarReadiness(IServiceProvider provider) => new(
        provider.GetRequiredService<DaprSettings>(),
        provider.GetRequiredService<DaprClient>(),
        provider.GetRequiredService<NodeOptions>().NodeId,
        provider.GetRequiredService<TimeProvider>(),
        provider.GetRequiredService<ILogger<SidecarReadiness>>())
    {
        // Every link is a stream through the sidecar, so a stopping sidecar ends only after the links in both directions.
        OnRefusingConnections = () =>
        {
            provider.GetRequiredService<PeerLinks>().CloseLinks();
            provider.GetRequiredService<LinkServer>().CloseLinks();
        },
    };

    private static ConsulAgent CreateConsulAgent(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        var configuration = provider.GetRequiredService<IConfiguration>();
        var environment = new ConsulEnvironment(name => configuration[name], provider.GetRequiredService<ILogger<ConsulAgent>>());
        try
        {
            return environment.CreateAgent(options.ConsulAddress, options.ConsulToken, ConsulTimeout);
        }
        catch (ConsulException invalid)
        {
            throw new StartupFailureException(invalid.Message, StartupFailure.ExitCodeBadOptions);
        }
    }

    private static ConsulNode CreateConsulNode(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        return new(options.NodeId, options.ClusterName, options.Transport == TransportKind.Dapr, options.Storage != StorageKind.Memory);
    }

    private static ConsulRegistration CreateConsulRegistration(IServiceProvider provider) => new(
        provider.GetRequiredService<ConsulAgent>(),
        provider.GetRequiredService<ConsulNode>(),
        provider.GetRequiredService<MembershipOptions>().Address,
        provider.GetRequiredService<BackgroundLoops>(),
        provider.GetRequiredService<ILogger<ConsulRegistration>>())
    {
        SkipsTlsVerification = provider.GetRequiredService<NodeOptions>().ConsulSkipTlsVerify,
    };

    internal sealed record DaprAppConfiguration;
}
