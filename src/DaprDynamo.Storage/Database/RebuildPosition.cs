using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>The stages of a rebuild of the key index, in order. Their numbers are stored in the database.</summary>
internal enum RebuildStage
{
    /// <summary>A corrupt key index is replaced by an empty one. Only a repair has this stage.</summary>
    ReplaceKeyIndex = -1,

    /// <summary>Large values are moved out of the records table.</summary>
    MoveRecordValues = 0,

    /// <summary>Large values are moved out of the registers table.</summary>
    MoveRegisterValues = 1,

    /// <summary>The key index is filled from the records table.</summary>
    BuildKeyIndex = 2,

    /// <summary>The digests, hash trees and due keys are computed from the records table.</summary>
    SummarizeRecords = 3,

    /// <summary>The registers that need background work are added to the due keys.</summary>
    IndexRegisters = 4,
}

/// <summary>Why a rebuild runs. The numbers are stored in the database.</summary>
internal enum RebuildCause
{
    /// <summary>The database has an earlier release's layout.</summary>
    Upgrade = 0,

    /// <summary>The key index was corrupt.</summary>
    Repair = 1,

    /// <summary>Keys copied from other nodes have been left out of <see cref="LiveKeyTable"/>. Only that table is built.</summary>
    BulkLoad = 2,
}

/// <summary>How far a rebuild of the key index has come.</summary>
/// <param name="Stage">The current stage.</param>
/// <param name="NextKey">The key at which the stage continues; null at its beginning.</param>
/// <param name="IndexedKeyCount">The number of keys that the rebuild has added to the key index.</param>
/// <param name="Cause">Why the rebuild was started.</param>
internal sealed record RebuildPosition(RebuildStage Stage, RebuildCause Cause, Key? NextKey = null, long IndexedKeyCount = 0)
{
    /// <summary>
    /// The position at which the repair of a corrupt key index starts. A repair runs all stages, because the index may have become corrupt
    /// before the values were moved.
    /// </summary>
    public static readonly RebuildPosition RepairStart = new(RebuildStage.ReplaceKeyIndex, RebuildCause.Repair);

    /// <summary>The position at which the key index waits for the end of a bulk load.</summary>
    public static readonly RebuildPosition BulkLoadStart = new(RebuildStage.BuildKeyIndex, RebuildCause.BulkLoad);

    /// <summary>Returns whether <see cref="LiveKeyTable"/> is complete at a position; null means that no rebuild runs.</summary>
    public static bool HasLiveKeys(RebuildPosition? position) => position is null or { Stage: > RebuildStage.BuildKeyIndex };

    /// <summary>Returns whether the tables of <see cref="SummaryWriter"/> are complete at a position.</summary>
    public static bool HasSummaries(RebuildPosition? position) => position is null or { Cause: RebuildCause.BulkLoad };

    /// <summary>Returns whether a write can leave a key's value out of <see cref="LiveKeyTable"/>, because a later step adds it.</summary>
    public bool DefersIndexingOf(Key key) => Cause == RebuildCause.BulkLoad && key > NextKey;
}
