using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>One page of a listing with values.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Entries">The keys and their values, in the order of the keys' UTF-8 bytes. A page can be short or empty.</param>
/// <param name="Next">The key after which the next page starts; null if this is the last page.</param>
/// <param name="Coverage">Which replicas were read. Null unless all replicas were requested.</param>
public sealed record KeyEntryPage<T>(IReadOnlyList<KeyEntry<T>> Entries, string? Next, ReplicaCoverageResponse? Coverage);

/// <summary>A key with all of its values.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Key">The key.</param>
/// <param name="Siblings">The values. There is more than one if concurrent writes have not been merged.</param>
public sealed record KeyEntry<T>(string Key, IReadOnlyList<SiblingValue<T>> Siblings);

/// <summary>One of a key's values, with its own expiry.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Value">The value.</param>
/// <param name="ExpiresAt">When the value expires; null if it never does.</param>
public sealed record SiblingValue<T>(T Value, DateTimeOffset? ExpiresAt = null);
