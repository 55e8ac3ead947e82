using DaprDynamo.Cluster.Configuration;

namespace DaprDynamo.Node.Configuration;

/// <summary>Converts a node's settings to the engine's units, and sizes the engine's limits for the process's memory.</summary>
internal static class EngineOptions
{
    /// <summary>A driver does less than a quarter of a node's work for a write, so this many cores cannot saturate it.</summary>
    private const int CoresPerProposerDriver = 4;

    internal static StorageNodeOptions From(NodeOptions options, MemoryPlan memory) => new()
    {
        SloppyQuorum = options.SloppyQuorum,
        MinHedgeDelayMs = options.MinHedgeDelayMs,
        MaxHedgeDelayMs = options.MaxHedgeDelayMs,
        HeartbeatIntervalMs = options.HeartbeatIntervalMs,
        HeartbeatTimeoutMs = options.HeartbeatTimeoutMs,
        MaxHints = options.MaxHints,
        MaxHintAgeMs = options.MaxHintAgeSeconds * 1000L,
        MaxHandoffInFlight = options.MaxHandoffInFlight,
        ExchangeIntervalMs = options.ExchangeIntervalMs,
        ScrubIntervalMs = options.ScrubIntervalHours * 3_600_000L,
        TombstoneGraceMs = options.TombstoneGraceMs,
        ReapsEarlyForSpace = options.ReapsEarlyForSpace,
        Paxos = new() { ReceiptRetentionMs = options.IdempotencyWindowSeconds * 1000L },
        ProposerDriverCount = Math.Max(1, Environment.ProcessorCount / CoresPerProposerDriver),
        DownAfterMs = options.DownAfterSeconds * 1000,
        MaxTransfers = options.MaxTransfers,
        Capacity = memory.CreateCapacityLimits(options.MaxConcurrentRequests),
        Watches = memory.CreateWatchLimits(),
    };
}
