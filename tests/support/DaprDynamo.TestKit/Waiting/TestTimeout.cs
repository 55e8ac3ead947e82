namespace DaprDynamo.TestKit.Waiting;

/// <summary>The shared time limits of tests. They turn a hang into a failure with a message, and are not assertions about speed.</summary>
public static class TestTimeout
{
    /// <summary>The limit of one wait, or of the time without progress if the wait tracks progress.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromMinutes(1);

    /// <summary>The limit of work that reports no progress and can take minutes on a busy machine, such as a build.</summary>
    public static readonly TimeSpan LongWork = TimeSpan.FromMinutes(7);
}
