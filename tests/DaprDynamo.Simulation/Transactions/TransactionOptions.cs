using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>The transactions of a run. They use keys of their own, beside the other clients' workload.</summary>
/// <param name="Clients">The number of clients.</param>
/// <param name="Accounts">The number of accounts; see <see cref="Account"/>.</param>
/// <param name="ThinkTimeMean">The mean pause between a client's requests.</param>
/// <param name="Timeout">The timeout of a request.</param>
internal sealed record TransactionOptions(int Clients, int Accounts, TimeSpan ThinkTimeMean, TimeSpan Timeout)
{
    private const double RunShare = 0.5;

    /// <summary>The number of requests of all clients together, without retries.</summary>
    internal int Requests { get; init; } = 150;

    /// <summary>The number of requests that as many further clients send to the <see cref="Ledger"/> keys.</summary>
    internal int PatchRequests { get; init; }

    /// <summary>The number of requests that as many further clients send to the <see cref="Session"/> keys.</summary>
    internal int SessionRequests { get; init; }

    /// <summary>Adds transactions to some of the runs that promise linearizability, or to all of them.</summary>
    internal static RunOptions AddTo(RunOptions run, bool isForced)
    {
        var random = new SeedStreams(run.Seed).Open("transactions");
        var isChosen = random.Chance(RunShare) || isForced;
        if (!isChosen || run.Clients.Linearizable is null)
        {
            return run;
        }

        var clients = random.Next(2, 7);
        var workTime = run.Clients.ThinkTimeMean * run.Clients.Operations / run.Clients.Clients;
        var options = new TransactionOptions(clients, random.Pick([3, 5, 12]), TimeSpan.Zero, random.BetweenMs(500, 5_000))
        {
            PatchRequests = 80,
            SessionRequests = 96,
        };
        return run with { Transactions = options with { ThinkTimeMean = workTime * clients / options.Requests * random.Pick([0.2, 1]) } };
    }
}
