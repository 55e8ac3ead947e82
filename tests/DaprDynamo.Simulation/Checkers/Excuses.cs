namespace DaprDynamo.Simulation.Checkers;

/// <summary>The values of <see cref="CheckVerdict.Excuse"/> that several checks share.</summary>
internal static class Excuses
{
    internal const string Aborted = "aborted run";
    internal const string NotConverged = "no convergence";
    internal const string NoWrites = "no acknowledged writes";
    internal const string NoDeletes = "no acknowledged deletes";
    internal const string NoLinearizableOperations = "no linearizable operations";
    internal const string NoExpiry = "no TTLs";
    internal const string NoMirrors = "no mirrors";
    internal const string NoTransactions = "no transactions";
    internal const string NoRingChanges = "no ring changes";
    internal const string RingChanges = "ring changes";
    internal const string Deletes = "deletes or TTLs";
    internal const string DataLoss = "lost, corrupt or restored data";
    internal const string Isolation = "isolated nodes";
    internal const string OtherFaults = "faults outside its guarantee";
    internal const string WrongClocks = "wrong clocks";
}
