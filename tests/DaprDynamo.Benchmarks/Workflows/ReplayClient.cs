namespace DaprDynamo.Benchmarks.Workflows;

/// <summary>What the <c>workflows</c> benchmark can measure, in the order in which it does.</summary>
internal enum ReplayWorkload
{
    /// <summary>The steps of workflows that have eleven.</summary>
    Steps,

    /// <summary>Loads and deletes of the workflows of <see cref="Steps"/>.</summary>
    Purges,

    /// <summary>Loads of 155 keys.</summary>
    Status,

    /// <summary>Steps whose activities return 400 kB.</summary>
    LargeSteps,

    /// <summary>500 parallel activities. All results arrive before the workflow continues, which gives the longest inbox.</summary>
    FanOut,

    /// <summary>The steps around the 2,000th. About every thirteenth writes a segment.</summary>
    LateSteps,
}

/// <summary>One client's share of each workload, cut into turns. Clients share no instance, so a store cannot merge their reads.</summary>
internal sealed class ReplayClient(ReplayVariant variant, int number, int turns)
{
    private const int StepsPerWorkflow = 11;
    private const int StepsOfQueriedWorkflow = 51;
    private const int QueriesPerTurn = 4;
    private const int LargeResultBytes = 400_000;
    private const int LargeStepsPerTurn = 2;
    private const int FanOutWidth = 500;
    private const int LateStep = 2000;
    private const int LateStepsPerTurn = 10;

    // Dapr cannot load more than 4 MiB.
    private const int TurnsPerLargeWorkflow = 4;

    private readonly Dictionary<(ReplayWorkload, int), ReplayedWorkflow> _workflows = [];

    /// <summary>Returns the name of a workload's unit, and how many units one client has in all its turns.</summary>
    public static (string Name, int Count) UnitOf(ReplayWorkload workload, int turns) => workload switch
    {
        ReplayWorkload.Steps => ("step", turns * StepsPerWorkflow),
        ReplayWorkload.Purges => ("purge of 35 keys", turns),
        ReplayWorkload.Status => ("status query of 155 keys", turns * QueriesPerTurn),
        ReplayWorkload.LargeSteps => ("step with a result of 400 kB", turns * LargeStepsPerTurn),
        ReplayWorkload.FanOut => ("activity of a fan-out of 500", FanOutWidth),
        _ => ("step around the 2,000th", turns * LateStepsPerTurn),
    };

    public async Task WarmUpAsync()
    {
        var workflow = new ReplayedWorkflow(variant, $"warm-up-{number}");
        await workflow.RunStepsAsync(StepsPerWorkflow);
        await workflow.PurgeAsync();
    }

    public Task PrepareAsync(ReplayWorkload workload) => workload switch
    {
        ReplayWorkload.Status => WorkflowOf(workload).SkipStepsAsync(StepsOfQueriedWorkflow),
        ReplayWorkload.LateSteps => WorkflowOf(workload).SkipStepsAsync(Math.Max(0, LateStep - (turns * LateStepsPerTurn / 2))),
        _ => Task.CompletedTask,
    };

    public Task SendTurnAsync(ReplayWorkload workload, int turn) => workload switch
    {
        ReplayWorkload.Steps => WorkflowOf(workload, turn).RunStepsAsync(StepsPerWorkflow),
        ReplayWorkload.Purges => WorkflowOf(ReplayWorkload.Steps, turn).PurgeAsync(),
        ReplayWorkload.Status => RepeatAsync(QueriesPerTurn, WorkflowOf(workload).LoadAsync),
        ReplayWorkload.LargeSteps => WorkflowOf(workload, turn / TurnsPerLargeWorkflow).RunStepsAsync(LargeStepsPerTurn, LargeResultBytes),
        ReplayWorkload.FanOut => ContinueFanOutAsync(WorkflowOf(workload), turn),
        _ => WorkflowOf(workload).RunStepsAsync(LateStepsPerTurn),
    };

    /// <summary>Reads back all workflows, including the purged ones.</summary>
    public async Task VerifyAsync()
    {
        foreach (var workflow in _workflows.Values)
        {
            await workflow.LoadAsync();
        }
    }

    private static async Task RepeatAsync(int count, Func<Task> sendAsync)
    {
        for (var sent = 0; sent < count; sent++)
        {
            await sendAsync();
        }
    }

    private async Task ContinueFanOutAsync(ReplayedWorkflow workflow, int turn)
    {
        if (turn == 0)
        {
            await workflow.RunTurnAsync(FanOutWidth);
        }

        await RepeatAsync((FanOutWidth * (turn + 1) / turns) - (FanOutWidth * turn / turns), () => workflow.ReceiveResultAsync());
        if (turn == turns - 1)
        {
            await workflow.RunTurnAsync(activities: 1);
        }
    }

    // All variants use the same IDs, and therefore the same partitions.
    private ReplayedWorkflow WorkflowOf(ReplayWorkload workload, int index = 0) =>
        _workflows.GetValueOrDefault((workload, index)) ?? (_workflows[(workload, index)] = new(variant, $"{workload}-{number}-{index}"));
}
