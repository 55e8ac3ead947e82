using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.Admin;

/// <summary>The tokens that one node or portal accepts, and their use: the response of <c>GET /admin/tokens</c>.</summary>
public sealed record TokensResponse
{
    /// <summary>The ID of the node that responded, or <c>portal</c>.</summary>
    public required string NodeId { get; init; }

    /// <summary>One entry for each accepted value. No entry contains the value itself.</summary>
    public required IReadOnlyList<TokenUsage> Tokens { get; init; }

    /// <summary>Why secret files, clients or an edit are not in effect; null from the portal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Errors { get; init; }
}

/// <summary>The use of one accepted value since the process started or loaded it.</summary>
public sealed record TokenUsage
{
    /// <summary>The setting that defines the value, such as <c>Dynamo:AcceptedApiTokens:0</c>.</summary>
    public required string Setting { get; init; }

    /// <summary>The first eight hexadecimal digits of the value's SHA-256 hash.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>The time since the last use, in seconds, which can be one too many; null if the value has not been used.</summary>
    public long? IdleSeconds { get; init; }

    /// <summary>A caller that used the value at that time; null if the value has not been used.</summary>
    public string? LastCaller { get; init; }

    /// <summary>The number of watches, long polls and links from other nodes that were opened with the value and are still open.</summary>
    public int OpenConnections { get; init; }
}
