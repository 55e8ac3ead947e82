namespace DaprDynamo.Client;

/// <summary>Whether an operation changed the store. See <see cref="DaprDynamoException.Outcome"/>.</summary>
public enum OperationOutcome
{
    /// <summary>
    /// The operation may have taken effect, in whole or in part, or may still take effect, even after a read that does not show it.
    /// It cannot replace a value that this client writes later.
    /// </summary>
    Unknown,

    /// <summary>The operation changed nothing and never will. It is safe to retry.</summary>
    NotApplied,

    /// <summary>The operation took effect.</summary>
    Applied,
}
