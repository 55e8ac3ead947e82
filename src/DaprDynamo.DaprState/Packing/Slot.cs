using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Packing;

/// <summary>
/// The name of a value that packing knows, as a position in a list. A value without a number, such as the custom status, is a list of one.
/// Any other name, which a later version of Dapr may add, keeps an ordinary key.
/// </summary>
public readonly record struct Slot(int List, int Index)
{
    // Packed records store positions in this array, so any change needs a new format number.
    private static readonly string[] Lists =
    [
        WorkflowKey.MetadataName, WorkflowKey.CustomStatusName, WorkflowKey.PropagatedHistoryName,
        WorkflowKey.HistoryPrefix, WorkflowKey.InboxPrefix,
        WorkflowKey.SignaturePrefix, WorkflowKey.CertificatePrefix, WorkflowKey.ExternalCertificatePrefix,
    ];

    public static Slot Metadata { get; } = Parse(WorkflowKey.MetadataName)!.Value;

    public static Slot FirstEvent { get; } = Parse(WorkflowKey.HistoryName(0))!.Value;

    public static IComparer<Slot> Order { get; } =
        Comparer<Slot>.Create(static (left, right) => (left.List, left.Index).CompareTo((right.List, right.Index)));

    internal bool IsValid => (uint)List < Lists.Length && Index >= 0 && Index <= (IsNumbered ? WorkflowEntry.MaxCount : 0);

    private bool IsNumbered => Lists[List].EndsWith('-');

    /// <param name="name">The last part of a workflow's key.</param>
    /// <returns>Null for a name that packing does not know, including another spelling of a number.</returns>
    public static Slot? Parse(string name)
    {
        var entry = WorkflowEntry.Parse(name);
        var slot = new Slot(Array.IndexOf(Lists, entry?.List ?? name), entry?.Index ?? 0);
        return slot.IsValid && slot.ToString() == name ? slot : null;
    }

    /// <summary>Returns the last part of the key.</summary>
    public override string ToString() => IsNumbered ? new WorkflowEntry(Lists[List], Index).ToString() : Lists[List];

    internal Slot Plus(int count) => new(List, Index + count);
}

/// <summary>Consecutive entries of one list.</summary>
public readonly record struct SlotRange(Slot First, int Count)
{
    public IEnumerable<Slot> Slots => Enumerable.Range(0, Count).Select(First.Plus);

    /// <summary>The slot after the last one.</summary>
    internal Slot End => First.Plus(Count);
}

/// <summary>A key of Dapr's whose value is in a head or a segment if its instance is packed.</summary>
public sealed record PackableKey(WorkflowId Instance, Slot Slot)
{
    /// <returns>Null for a key that is always stored as it is.</returns>
    public static PackableKey? Parse(string key)
    {
        ArgumentNullException.ThrowIfNull(key);

        // Every key that the state store receives passes here, and the first test allocates nothing.
        return key.Contains(WorkflowApp.ActorTypeStart, StringComparison.Ordinal)
            && DaprKey.Parse(key) is WorkflowKey parsed
            && Slot.Parse(parsed.Name) is { } slot
                ? new(parsed.Instance, slot)
                : null;
    }
}
