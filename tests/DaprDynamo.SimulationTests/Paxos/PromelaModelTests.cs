using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Has Spin explore every interleaving of the Promela models. Each model's header says what it checks.</summary>
[Trait("Tier", "Release")]
public class PromelaModelTests
{
    private static readonly string Models = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.Simulation", "Models");

    [Theory]
    [InlineData("register.pml")]
    [InlineData("register.pml", "CANCEL_AT=1")]
    [InlineData("register.pml", "CANCEL_AT=4")]
    [InlineData("ring.pml")]
    [InlineData("ring.pml", "OUTGOING=2")]
    [InlineData("pending.pml")]
    [InlineData("transaction.pml")]
    [InlineData("recovery.pml")]
    public async Task Assertions_hold_in_every_interleaving(string model, params string[] macros)
    {
        var report = await VerifyAsync(model, macros);

        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // A search that ran out of memory or depth reports no errors either, and neither does a model that never reaches its assertion.
        Assert.DoesNotMatch(@"Search not completed|depth too small|\.pml:\d+, state \d+, ""(?!-end-)", report);
    }

    [Theory]
    [InlineData("register.pml", "NO_FENCE")]
    [InlineData("register.pml", "NO_RECHECK")]
    [InlineData("register.pml", "NO_REGISTER_HANDOFF")]
    [InlineData("register.pml", "CANCEL_AT=1", "CANCELLED_COPY_KEPT")]
    [InlineData("register.pml", "CANCEL_AT=4", "CANCELLED_COPY_KEPT")]
    [InlineData("ring.pml", "EPOCHS_ONLY")]
    [InlineData("ring.pml", "NO_STEP_COUNTS")]
    [InlineData("ring.pml", "FENCE_BY_EPOCH")]
    [InlineData("ring.pml", "NO_RECHECK")]
    [InlineData("ring.pml", "NO_DRAIN")]
    [InlineData("ring.pml", "SKIPS_QUORUM")]
    [InlineData("ring.pml", "SINGLE_READ_SET")]
    [InlineData("pending.pml", "ACK_ON_MAJORITY")]
    [InlineData("pending.pml", "RECORD_BEFORE_MARK")]
    [InlineData("pending.pml", "NO_SECOND_READ")]
    [InlineData("pending.pml", "FIRST_READ_DROPPED")]
    [InlineData("pending.pml", "NO_COMMIT_WAIT")]
    [InlineData("pending.pml", "OWN_VOTE_COUNTS")]
    [InlineData("pending.pml", "OWN_REJECTION")]
    [InlineData("pending.pml", "PREDECESSOR_DROPPED")]
    [InlineData("transaction.pml", "ABORT_AFTER_READ")]
    [InlineData("transaction.pml", "DECISION_FIRST")]
    [InlineData("transaction.pml", "DECIDE_AFTER_ABORT")]
    [InlineData("transaction.pml", "NO_SECOND_PASS")]
    [InlineData("transaction.pml", "READ_PAST_DECISION")]
    [InlineData("recovery.pml", "NO_CONFIRMATION")]
    [InlineData("recovery.pml", "STALE_PEER_TRUSTED")]
    [InlineData("recovery.pml", "NEW_MEMBER_TRUSTED")]
    [InlineData("recovery.pml", "RESTART_FORGETS")]
    [InlineData("recovery.pml", "PURGE_WITHOUT_RECEIPT")]
    [InlineData("recovery.pml", "STALE_REFERENCE")]
    [InlineData("recovery.pml", "VOTES_WHILE_REFILLING")]
    [InlineData("recovery.pml", "VOTES_ON_INCOMPLETE")]
    public async Task Assertion_fails_if_a_rule_is_removed(string model, params string[] macros) =>
        Assert.Contains("assertion violated (", await VerifyAsync(model, macros), StringComparison.Ordinal);

    private static async Task<string> VerifyAsync(string model, string[] macros)
    {
        Needs.Spin();
        using var folder = new TempFolder();
        await RunAsync(Programs.Spin!, [.. macros.Select(macro => $"-D{macro}"), "-a", Path.Combine(Models, model)]);
        await RunAsync(Programs.Gcc!, ["-O1", "-DSAFETY", "-DCOLLAPSE", "-DMEMLIM=1024", "-o", "pan", "pan.c"]);

        // -E ignores blocked processes, because any request may be lost.
        return await RunAsync(Path.Combine(folder.Path, "pan"), ["-E"]);

        async Task<string> RunAsync(string program, string[] arguments)
        {
            await using var process = ChildProcess.StartProgram(Path.GetFileName(program), program, arguments, folder.Path);
            Assert.True(await process.WaitForExitAsync(TestTimeout.LongWork) == 0, $"{process.Output}");
            return $"{process.Output}";
        }
    }
}
