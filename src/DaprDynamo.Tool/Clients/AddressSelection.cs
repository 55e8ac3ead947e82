using DaprDynamo.Client;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Clients;

/// <summary>
/// The addresses that a command uses. Of several, they are chosen by probes before the command's first request, because a change that was
/// sent to a frozen node has an unknown outcome, and must not be sent again.
/// </summary>
/// <param name="Used">At least one address, best first. If there are several, all are known to lead to the same cluster.</param>
/// <param name="Obstacles">Why each of the other addresses is not used.</param>
internal sealed record AddressSelection(IReadOnlyList<ProbedAddress> Used, IReadOnlyList<string> Obstacles)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // How long a frozen node delays a command once another has responded. Without that wait, a second cluster would go unnoticed.
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Whether a member was left out although it responds, so that the client must not discover it again.</summary>
    internal bool AvoidsMembers { get; private init; }

    /// <summary>Selects an only address, which needs no probe.</summary>
    internal static AddressSelection Of(Uri address) => new([new(address, AddressState.Unidentified)], []);

    /// <exception cref="ToolException">The addresses lead to different clusters.</exception>
    /// <exception cref="DaprDynamoUnavailableException">No address responds.</exception>
    internal static async Task<AddressSelection> ProbeAsync(
        IReadOnlyList<Uri> addresses, AddressProbe probe, CancellationToken cancellationToken)
    {
        var results = await ProbeAllAsync(addresses, probe, cancellationToken);
        var best = results.MinBy(static result => result.State)!;
        if (best.State == AddressState.Unresponsive)
        {
            var obstacles = string.Join(' ', results.Select(static result => result.Obstacle));
            throw new DaprDynamoUnavailableException(obstacles) { WasNeverSent = true };
        }

        if (best.ClusterId is null)
        {
            // The command itself reports a wrong token, or waits for a cluster that is starting.
            return Keep([best], results);
        }

        // A node that serves no client is no rival to one that does. It may be in a second cluster, which 'status' must be able to report.
        var rivals = Array.FindAll(results, result => best.IsOutOfService || !result.IsOutOfService);
        await RequireOneClusterAsync(best, rivals, probe, cancellationToken);
        var members = results.Where(result => result.ClusterId == best.ClusterId).OrderBy(static result => result.State).ToList();
        var used = members.FindAll(result => result.State != AddressState.NotReady || best.State == AddressState.NotReady);
        return Keep(used, results) with { AvoidsMembers = used.Count < members.Count };
    }

    private static AddressSelection Keep(IReadOnlyList<ProbedAddress> used, IEnumerable<ProbedAddress> all) =>
        new(used, [.. all.Except(used).Select(static result => result.Obstacle).OfType<string>()]);

    private static async Task<ProbedAddress[]> ProbeAllAsync(
        IReadOnlyList<Uri> addresses, AddressProbe probe, CancellationToken cancellationToken)
    {
        using var stragglers = new CancellationTokenSource();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stragglers.Token);
        deadline.CancelAfter(Timeout);
        var results = await Task.WhenAll(addresses.Select(async address =>
        {
            var result = await probe.ProbeAsync(address, deadline.Token);
            if (result.ClusterId is not null)
            {
                stragglers.CancelAfter(StragglerTimeout);
            }

            return result;
        }));
        cancellationToken.ThrowIfCancellationRequested();
        return results;
    }

    private static async Task RequireOneClusterAsync(
        ProbedAddress best, ProbedAddress[] results, AddressProbe probe, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(StragglerTimeout);
        var areForeign = await Task.WhenAll(results.Select(async result => result.State switch
        {
            AddressState.Unresponsive => false,
            AddressState.Unidentified => await probe.IsInOtherClusterAsync(result.Uri, best.ClusterId!, deadline.Token),
            _ => result.ClusterId != best.ClusterId,
        }));
        cancellationToken.ThrowIfCancellationRequested();
        var foreign = results.Where((_, index) => areForeign[index]).Select(static result => result.Uri).ToList();
        if (foreign.Count > 0)
        {
            var own = results.Where(result => result.ClusterId == best.ClusterId).Select(static result => result.Uri);
            throw new ToolException(
                $"The addresses lead to different clusters, so nothing was done. One is at {AddressList.Format(own)}, but not at "
                + $"{AddressList.Format(foreign)}. Give the addresses of only one cluster.",
                ExitCodes.BadArguments);
        }
    }
}
