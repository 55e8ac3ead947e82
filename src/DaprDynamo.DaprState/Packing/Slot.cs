using System.Globalization;
using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Packing;

/// <summary>
/// The name of a value that packing knows, as a position in a list. A value without a number, such as the custom status, is a list of one.
/// Any other name, which a later version of Dapr may add, keeps an ordinary key.
/// </summary>
public readonly record struct Slot(int List, int Index)
{
    /// <summary>The length of the longest list that Dapr loads.</summary>
    internal const int MaxCount = 1_000_000;

    private const int IndexDigits = 6;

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

    internal bool IsValid => (uint)List < Lists.Length && Index >= 0 && Index < (IsNumbered ? MaxCount : 1);

    internal bool IsEvent => Lists[List] is WorkflowKey.HistoryPrefix or WorkflowKey.InboxPrefix;

    /// <summary>Whether the metadata holds the list's length: the value is an event, a signature or a certificate.</summary>
    internal bool IsNumbered => Lists[List].EndsWith('-');

    /// <param name="name">The last part of a workflow's key.</param>
    /// <returns>Null for a name that packing does not know, including another spelling of a number.</returns>
    public static Slot? Parse(ReadOnlySpan<char> name)
    {
        for (var list = 0; list < Lists.Length; list++)
        {
            if (name.StartsWith(Lists[list], StringComparison.Ordinal))
            {
                return new Slot(list, Index: 0).WithNumber(name[Lists[list].Length..]);
            }
        }

        return null;
    }

    /// <summary>Returns the last part of the key.</summary>
    public override string ToString() => IsNumbered ? WorkflowKey.EntryName(Lists[List], Index) : Lists[List];

    internal Slot Plus(int count) => new(List, Index + count);

    private Slot? WithNumber(ReadOnlySpan<char> digits)
    {
        if (!IsNumbered)
        {
            return digits.IsEmpty ? this : null;
        }

        var isIndex = digits.Length == IndexDigits && !digits.ContainsAnyExceptInRange('0', '9');
        return isIndex ? Plus(int.Parse(digits, CultureInfo.InvariantCulture)) : null;
    }
}

/// <summary>Consecutive entries of one list.</summary>
public readonly record struct SlotRange(Slot First, int Count)
{
    public IEnumerable<Slot> Slots => Enumerable.Range(0, Count).Select(First.Plus);

    /// <summary>The slot after the last one.</summary>
    internal Slot End => First.Plus(Count);
}
