using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>The keys of a traced transaction.</summary>
/// <param name="Keys">
/// The first distinct keys, in the order of the request: up to 50, and about 4 KiB. A rejected key is always among them. The list is empty
/// if the transaction was invalid or denied.
/// </param>
/// <param name="OmittedKeys">The number of distinct keys that the list omits.</param>
public sealed record TransactionDetails(IReadOnlyList<TransactionKey> Keys, int OmittedKeys)
{
    /// <summary>The key whose condition was not met; null if no condition has rejected the transaction.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RejectedKey { get; init; }
}

/// <summary>One key of a transaction.</summary>
/// <param name="Key">The key.</param>
/// <param name="Verb"><c>put</c>, <c>patch</c> or <c>delete</c> for the key's last write, or else <c>get</c> or <c>check</c>.</param>
public sealed record TransactionKey(string Key, string Verb);
