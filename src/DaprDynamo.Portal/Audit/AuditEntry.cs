namespace DaprDynamo.Portal.Audit;

/// <summary>An audit log entry: an action that a user performed or attempted.</summary>
/// <param name="At">When the action started.</param>
/// <param name="Who">The user's name.</param>
/// <param name="What">A description of the action.</param>
/// <param name="Outcome">A description of the result.</param>
public sealed record AuditEntry(DateTimeOffset At, string Who, string What, string Outcome)
{
    /// <summary>The client's IP address; null if unknown, as in entries from earlier releases.</summary>
    public string? From { get; init; }

    /// <summary>
    /// The ID that links the lines written at an action's start and at its end; null for an entry that is written only once.
    /// </summary>
    public string? Id { get; init; }

    /// <summary>
    /// The long-running action (a ring change or a rolling restart) that this entry records, serialized so that the portal can record its
    /// outcome after a restart; null for other entries.
    /// </summary>
    public string? Watched { get; init; }

    /// <summary>When the outcome was recorded; null while it is pending, and for an entry that is written only once.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>
    /// Whether the entry records TTL renewals (reads that extend a key's expiry). It is not serialized, because such entries have their own
    /// file.
    /// </summary>
    internal bool IsRenewal { get; init; }

    /// <summary>
    /// Prefixes that cover every key that the entry may name, which a portal must be allowed to read to show it; null for any key.
    /// </summary>
    public IReadOnlyList<string>? Prefixes { get; init; }

    /// <summary>The keys and prefixes in an API request, whose caller may have other rights than the portal. Not serialized.</summary>
    internal IReadOnlyList<string> RequestedKeys { get; init; } = [];

    /// <summary>Whether the outcome is still pending.</summary>
    internal bool IsPending => Id is not null && EndedAt is null;

    /// <summary>Returns whether the user, address, action or outcome contains the text, ignoring case.</summary>
    internal bool Contains(string text) =>
        text.Length == 0 || new[] { Who, From ?? "", What, Outcome }.Any(part => part.Contains(text, StringComparison.OrdinalIgnoreCase));
}
