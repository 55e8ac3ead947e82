using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>A transaction that locks its keys judges expiry at one moment, so values that keep expiring do not restart it.</summary>
public sealed class ExpiringKeysTests : IDisposable
{
    private const int ExpiryIntervalMs = 4;

    private static readonly Key Counter = Key.FromText("counter");
    private static readonly Key[] Leases = [.. ManyKeys.Of(200)];

    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
    private readonly long _firstExpiryMs;

    public ExpiringKeysTests()
    {
        _firstExpiryMs = NowMs + 1_000;
        _scenario.Transact([.. Leases.Select((key, index) => Put(key, "old") with { ExpiresAtMs = ExpiryMsOf(index) })]);
        _scenario.Run(TimeSpan.FromMilliseconds(ExpiryMsOf(5) - NowMs));
    }

    private long NowMs => SimulatedClock.UnixMsAt(_scenario.Now);

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public void Read_beside_a_writer_ends_while_its_keys_are_still_expiring(bool isCounterTheAnchor)
    {
        _scenario.RepeatTransaction(_scenario.Cluster.Nodes[1], () => [Put(Counter, "1")]);

        var values = isCounterTheAnchor ? _scenario.ReadAll([Counter, .. Leases])[1..] : _scenario.ReadAll([.. Leases, Counter])[..^1];

        Assert.Equal(("", "old"), (values[0], values[^1]));
        Assert.Equal(values.Order(StringComparer.Ordinal), values);
    }

    [Fact]
    public void Read_ends_although_each_lease_is_taken_over_when_it_expires()
    {
        var next = 0;
        foreach (var client in Enumerable.Range(0, 12))
        {
            _scenario.RepeatTransaction(_scenario.Cluster.Nodes[client % 3], () =>
            {
                next += ExpiryMsOf(next + 1) < NowMs ? 1 : 0;
                return [Put(Leases[next % Leases.Length], "new", Condition.NoValue)];
            });
        }

        var values = _scenario.ReadAll(Leases);

        Assert.Contains("new", values);
        Assert.Equal(["old"], values.SkipWhile(value => value != "old").Distinct());
    }

    [Fact]
    public void Write_keeps_the_expiries_that_have_not_passed_at_one_moment()
    {
        var result = _scenario.Transact([.. Leases.Select(key => Put(key, "new") with { KeepsExpiry = true })]);

        var expiries = Leases.Select(key => result.Records[key].ExpiresAtMs).ToList();
        var expiredCount = expiries.Count(expiryMs => expiryMs == 0);
        Assert.InRange(expiredCount, 1, Leases.Length - 1);
        Assert.Equal(Leases.Select((_, index) => index < expiredCount ? 0 : ExpiryMsOf(index)), expiries);

        _scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(Leases.Select((_, index) => index < expiredCount ? "new" : ""), _scenario.ReadAll(Leases));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replacement_judges_at_its_moment_only_if_the_key_has_stayed_locked(bool staysLocked)
    {
        var step = new WriteIntent(Leases[50], _scenario.Begin(Counter), StartOrder: 1, [Get(Leases[50])], Counter);
        var replacement = new IntentReplacement(_scenario.Lock(step), MomentMs: NowMs);
        _scenario.Run(TimeSpan.FromMilliseconds(ExpiryMsOf(60) - NowMs));
        if (!staysLocked)
        {
            _scenario.Step(new Resolve(step.Key, step.AttemptId, IntentId: 0, IsCommitted: false));
        }

        var reply = Assert.IsType<IntentWritten>(_scenario.Step(step with { Replacement = replacement }));

        Assert.Equal(staysLocked ? ExpiryMsOf(50) : 0, reply.Window.UntilMs);
        Assert.Equal(reply.IntentId, _scenario.Lock(step with { Replacement = replacement }));
    }

    [Fact]
    public void Proposer_whose_time_lags_waits_for_the_moment()
    {
        var step = new WriteIntent(Leases[50], _scenario.Begin(Counter), StartOrder: 1, [Get(Leases[50])], Counter);

        var reply = _scenario.Step(step with { Replacement = new(_scenario.Lock(step), MomentMs: ExpiryMsOf(60)) });

        Assert.Equal(new(ExpiryMsOf(60), UntilMs: 0), Assert.IsType<IntentWritten>(reply).Window);
    }

    private long ExpiryMsOf(int index) => _firstExpiryMs + (index * ExpiryIntervalMs);
}
