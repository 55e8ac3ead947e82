namespace DaprDynamo.Simulation.Runs;

/// <summary>Stretches a run over hours: clients and faults pause several times, while the nodes and mirrors keep running.</summary>
/// <param name="Count">How many pauses there are, evenly spread over the operations.</param>
/// <param name="Duration">How long each lasts.</param>
internal sealed record QuietPhases(int Count, TimeSpan Duration)
{
    internal TimeSpan Total => Count * Duration;
}
