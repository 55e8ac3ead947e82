namespace DaprDynamo.Portal.Access;

/// <summary>The names of the portal's authorization policies.</summary>
public static class Policies
{
    /// <summary>Allows viewing the cluster's health. Use it only for what cannot contain a key or a value: monitors satisfy it.</summary>
    public const string HealthPolicy = "health";

    /// <summary>Allows viewing all pages and data.</summary>
    public const string ViewPolicy = "look";

    /// <summary>Allows writing keys and changing the cluster's membership.</summary>
    public const string ModifyPolicy = "change";
}
