namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>What a user sees of a task.</summary>
internal sealed record FaultOutcome(bool IsSuccess, string Messages);

/// <summary>A task that works on the files of one folder.</summary>
internal abstract class FaultScenario
{
    /// <summary>
    /// Matches the operations after whose failure the task may still succeed. .NET and SQLite ignore or repeat these, and none of them
    /// stores anything.
    /// </summary>
    public virtual string DispensableOperations => "^(stat|access|readlink|lock) ";

    /// <summary>Creates the files that every run starts with.</summary>
    public abstract Task PrepareAsync(string folder);

    /// <summary>Runs the task under the injector, and then asserts that no data is lost.</summary>
    public abstract Task<FaultOutcome> RunAsync(string folder, FaultInjector faults);
}
