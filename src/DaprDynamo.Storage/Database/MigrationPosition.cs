using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>The stages of the migration from an earlier release's layout, in order. Their numbers are stored in the database.</summary>
internal enum MigrationStage
{
    /// <summary>Large values are moved out of the records table.</summary>
    MoveRecordValues = 0,

    /// <summary>Large values are moved out of the registers table.</summary>
    MoveRegisterValues = 1,

    /// <summary>The key index is filled from the records table.</summary>
    BuildKeyIndex = 2,
}

/// <summary>How far the migration from an earlier release's layout has come.</summary>
/// <param name="Stage">The current stage.</param>
/// <param name="NextKey">The key at which the stage continues; null at its beginning.</param>
/// <param name="IndexedKeyCount">The number of keys that the migration has added to the key index.</param>
internal sealed record MigrationPosition(MigrationStage Stage, Key? NextKey = null, long IndexedKeyCount = 0);
