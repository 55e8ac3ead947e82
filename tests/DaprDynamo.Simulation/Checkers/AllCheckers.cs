namespace DaprDynamo.Simulation.Checkers;

/// <summary>Checks a finished run against every invariant.</summary>
internal static class AllCheckers
{
    private static readonly IChecker[] Checkers =
    [
        new NoAcknowledgedWriteIsLost(),
        new NothingIsInvented(),
        new SiblingsAreMaximal(),
        new DeletedDataStaysDeleted(),
        new ReplicasAreEqual(),
        new HintsAreDrained(),
        new ResourcesAreBounded(),
        new ReadsSeeAcknowledgedWrites(),
        new ConsensusOperationsAreLinearizable(),
        new ChosenWritesAreFinal(),
        new IfMatchIsHonored(),
        new LeasesAreExclusive(),
        new ValuesExpireOnTime(),
        new ListingsAreComplete(),
        new EventsAreReal(),
        new EventKindsAreRight(),
        new StreamsHaveNoGaps(),
    ];

    internal static IEnumerable<CheckVerdict> VerdictsOf(CheckedRun run) =>
        Checkers.Select(checker => new CheckVerdict(checker.GetType().Name, checker.ExcuseFor(run)));

    internal static IEnumerable<string> Check(CheckedRun run) =>
        Checkers.SelectMany(checker => checker.Check(run).Select(violation => $"{checker.GetType().Name}: {violation}"));
}
