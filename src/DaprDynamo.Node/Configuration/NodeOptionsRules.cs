using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Numerics;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.Transport.Carriers;

namespace DaprDynamo.Node.Configuration;

/// <summary>The validation rules of <see cref="NodeOptions"/> that attributes cannot express.</summary>
internal static class NodeOptionsRules
{
    internal static IEnumerable<ValidationResult> Validate(NodeOptions options)
    {
        if (!NodeId.IsValid(options.NodeId))
        {
            yield return CreateValidationError(nameof(options.NodeId),
                $"'{options.NodeId}' must be 1 to 63 lower-case letters, digits and hyphens, with no hyphen at either end");
        }

        if (options.Partitions is < 1 or > PartitionSpace.MaxCount || !BitOperations.IsPow2(options.Partitions))
        {
            yield return CreateValidationError(nameof(options.Partitions),
                FormatInvariant($"{options.Partitions} is not a power of two from 1 to {PartitionSpace.MaxCount}"));
        }

        if (options.ReadQuorum < 1 || options.ReadQuorum > options.Replicas)
        {
            yield return CreateValidationError(nameof(options.ReadQuorum),
                FormatInvariant($"{options.ReadQuorum} must be from 1 to {options.Replicas}, the number of replicas"));
        }

        if (options.WriteQuorum < 1 || options.WriteQuorum > options.Replicas)
        {
            yield return CreateValidationError(nameof(options.WriteQuorum),
                FormatInvariant($"{options.WriteQuorum} must be from 1 to {options.Replicas}, the number of replicas"));
        }

        if (options.MinHedgeDelayMs > options.MaxHedgeDelayMs)
        {
            yield return CreateValidationError(nameof(options.MinHedgeDelayMs), FormatInvariant(
                $"{options.MinHedgeDelayMs} must not exceed {nameof(options.MaxHedgeDelayMs)} ({options.MaxHedgeDelayMs})"));
        }

        if (options.AdvertisedAddress.Length > 0 && !HostAddress.TryParse(options.AdvertisedAddress, out _))
        {
            yield return CreateValidationError(nameof(options.AdvertisedAddress),
                $"'{HostAddress.Redact(options.AdvertisedAddress)}' is not of the form http://host:port");
        }

        if (options.PeerAuthority.Length > 0 && PeerTls.ReadCaCertificates(options.PeerAuthority) is null)
        {
            yield return CreateValidationError(
                nameof(options.PeerAuthority), $"'{options.PeerAuthority}' is not a readable PEM file with certificates");
        }

        if (options.Transport == TransportKind.Dapr && (options.PeerAuthority.Length > 0 || options.PeerTlsOnly == true))
        {
            yield return CreateValidationError(options.PeerTlsOnly == true ? nameof(options.PeerTlsOnly) : nameof(options.PeerAuthority),
                "remove this setting, because with Dapr the sidecars provide mTLS");
        }

        if (options.Replaces.Length > 0 && (!NodeId.IsValid(options.Replaces) || options.Replaces == options.NodeId))
        {
            yield return CreateValidationError(nameof(options.Replaces), $"'{options.Replaces}' is not the ID of another node");
        }

        foreach (var problem in Seed.Validate(options.Seeds, throughDapr: options.Transport == TransportKind.Dapr))
        {
            yield return CreateValidationError(nameof(options.Seeds), problem);
        }

        if (options.Discovery == DiscoveryKind.Consul && options.Seeds.Count > 0)
        {
            yield return CreateValidationError(nameof(options.Seeds), "remove the seeds, because they are not used with Consul discovery");
        }

        if (options.ConsulAddress.Length > 0 && !HostAddress.TryParse(options.ConsulAddress, out _))
        {
            yield return CreateValidationError(nameof(options.ConsulAddress),
                $"'{HostAddress.Redact(options.ConsulAddress)}' is not of the form http://host:port");
        }

        foreach (var problem in ValidateTokens(options))
        {
            yield return problem;
        }

        if (options.Transport == TransportKind.Dapr && options.AdvertisedAddress.Length > 0)
        {
            yield return CreateValidationError(nameof(options.AdvertisedAddress),
                "remove this setting, because with Dapr the nodes call each other by app ID");
        }

        if (options.Transport == TransportKind.Dapr && NodeId.IsValid(options.NodeId)
            && Uri.CheckHostName(options.NodeId) != UriHostNameType.Dns)
        {
            yield return CreateValidationError(nameof(options.NodeId),
                $"'{options.NodeId}' looks like an IP address: a Dapr app ID must contain a letter or a hyphen");
        }
    }

    private static IEnumerable<ValidationResult> ValidateTokens(NodeOptions options)
    {
        var (cluster, api, metrics) = (options.ClusterTokenSetting, options.ApiTokenSetting, options.MetricsTokenSetting);
        TokenSetting[] all = [cluster, api, metrics, new(nameof(options.ConsulToken), options.ConsulToken)];
        return
        [
            .. all.SelectMany(static token => token.Validate()),
            .. metrics.ValidateGuarded(cluster.Value.Length > 0, cluster.Name),
            .. TokenSetting.ValidateDistinct([cluster, api], [metrics]),
        ];
    }

    private static ValidationResult CreateValidationError(string name, string problem) => new(problem, [name]);

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
