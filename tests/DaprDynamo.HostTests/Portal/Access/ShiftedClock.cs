namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>A clock that a test can move forward while timers keep running in real time.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    internal TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
}
