namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Thrown if the node cannot start with its <see cref="MembershipOptions"/>. The message tells the operator what to change.
/// </summary>
public sealed class MembershipOptionsException(string message) : Exception(message);
