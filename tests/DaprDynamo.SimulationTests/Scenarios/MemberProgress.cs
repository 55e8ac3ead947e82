using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Reads how far a member has come, as one node sees it. The result is null if that node is down or does not know it.</summary>
internal static class MemberProgress
{
    internal static MemberState? StateOf(SimulatedNode node, SimulatedNode at) => at.RecordOf(node)?.State;

    internal static ChangePhase? PhaseOf(SimulatedNode node, SimulatedNode at) => at.RecordOf(node)?.RingChangePhase;
}
