namespace DaprDynamo.Storage.Database;

/// <summary>Selects the rows at which a scan throws <see cref="CorruptKeyException"/>. Only a full disk justifies a weaker check.</summary>
internal enum KeyCheck
{
    /// <summary>Any row whose key is not proven intact, within the scan or next to it.</summary>
    Full,

    /// <summary>A row whose key is invalid or in the wrong partition, so that the caller cannot report it as corrupt.</summary>
    ValidityOnly,

    /// <summary>No row. One with an invalid key is skipped.</summary>
    None,
}
