namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>
/// Keeps transactions switched off until 10,000 seeds of the simulator have passed with them. It is no setting, because no release may
/// contain it.
/// </summary>
public static class TransactionSwitch
{
    /// <summary>The environment variable that switches transactions on if it is <c>1</c>.</summary>
    public const string VariableName = "DYNAMO_TRY_TRANSACTIONS";

    /// <summary>Whether a node accepts transactions, and the state store offers them.</summary>
    public static bool IsOn { get; } = Environment.GetEnvironmentVariable(VariableName) == "1";
}
