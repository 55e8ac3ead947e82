using System.Globalization;

namespace DaprDynamo.Simulation.Scale;

/// <summary>One measured value of a <see cref="ScaleRun"/>.</summary>
/// <param name="Name">What was measured, with its unit.</param>
internal sealed record ScaleFigure(string Name, double Value)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Name,-68} {Value,14:#,0.##}");
}
