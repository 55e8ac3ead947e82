namespace DaprDynamo.Simulation.Checkers;

/// <summary>Whether a checker or monitor has judged a run.</summary>
/// <param name="Check">Its name.</param>
/// <param name="Excuse">Why it had nothing to judge, or was not allowed to; null if it has judged the run.</param>
internal readonly record struct CheckVerdict(string Check, string? Excuse);
