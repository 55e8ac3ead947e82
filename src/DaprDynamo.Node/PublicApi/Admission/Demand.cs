using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>The work for which a request needs admission, and its cost.</summary>
internal readonly struct Demand
{
    /// <summary>The number of operations in a batch that together cost about as much as one single-key request.</summary>
    internal const int OperationsPerPermit = 8;

    /// <summary>A larger batch or transaction is bulk work.</summary>
    internal const int MaxSmallOperations = 32;

    /// <summary>The engine works through a larger request in rounds of this many operations.</summary>
    private const int OperationsPerRound = 128;

    /// <summary>Writes of one key share a proposal, but its transactions run sequentially, so more of them would only compete.</summary>
    private const int KeyLoadOfTransaction = 16;

    /// <summary>Small transactions that write take turns in the engine, whose queue is fair across keys.</summary>
    private const int KeyLoadOfTransactionWithTurn = 2;

    /// <summary>Keeps the values that one key has in flight well below the size limit of a link between nodes.</summary>
    private const int ValueSizeBytesPerKeyLoad = 32 * 1024;

    private readonly Kind _kind;
    private readonly int _size;

    private Demand(Kind kind, int size, IReadOnlyList<KeyOperation> operations)
    {
        _kind = kind;
        _size = size;
        Operations = operations;
    }

    private enum Kind
    {
        SingleKey,
        Batch,
        Transaction,
        Page,
        FilteredPage,
    }

    /// <summary>Empty for a page, whose keys are not known yet.</summary>
    internal IReadOnlyList<KeyOperation> Operations { get; }

    internal WorkClass Class => (_kind, _size) switch
    {
        (Kind.Transaction, > OperationsPerRound) => WorkClass.LargeTransaction,
        (Kind.FilteredPage, _) => WorkClass.Filter,
        (Kind.Page, _) or (_, > MaxSmallOperations) => WorkClass.Bulk,
        _ => WorkClass.Small,
    };

    internal bool IsSmall => Class == WorkClass.Small;

    /// <summary>The cost while the request runs. A page costs at most one round, because most are far below their limit.</summary>
    internal int Permits => 1 + ((Operations.Count == 0 ? Math.Min(_size, OperationsPerRound) : _size) / OperationsPerPermit);

    /// <summary>The cost while the request is queued, with all of its operations in memory.</summary>
    internal int QueuedPermits => 1 + (Operations.Count / OperationsPerPermit);

    /// <summary>The part of its remaining time that the request may wait. With too little left, writes end with unknown outcomes.</summary>
    internal double MaxWaitFraction => Operations.Count > OperationsPerRound ? 0.25 : 0.5;

    internal int RoundCount => 1 + ((_size - 1) / OperationsPerRound);

    /// <summary>Whether a transaction's lock can block the request.</summary>
    internal bool MayWaitForLock =>
        _kind == Kind.SingleKey ? Operations[0].MayWaitForProposer : Operations.Any(static operation => operation.MayWaitForProposer);

    internal int ExtraTimeoutMs => _kind == Kind.Transaction ? KeyApi.TransactionTimeoutMsPerOperation * _size : 0;

    internal static Demand Of(KeyOperation operation) => new(Kind.SingleKey, size: 1, [operation]);

    internal static Demand OfBatch(IReadOnlyList<KeyOperation> operations) => new(Kind.Batch, operations.Count, operations);

    internal static Demand OfTransaction(IReadOnlyList<KeyOperation> operations) => new(Kind.Transaction, operations.Count, operations);

    /// <summary>Describes one page of a list or of a delete by prefix.</summary>
    internal static Demand OfPage(int maxKeys, bool isFiltered = false) => new(isFiltered ? Kind.FilteredPage : Kind.Page, maxKeys, []);

    /// <summary>Returns how much of its key's window an operation takes; 0 if the request does not queue for that key.</summary>
    internal int KeyLoadOf(KeyOperation operation) => _kind switch
    {
        // One popular key must not hold up a batch, unless the key's proposer would do so anyway.
        Kind.Batch when !IsSmall || !operation.MayWaitForProposer || operation.MaxBlockedMs > 0 => 0,
        Kind.Transaction when Transaction.TakesTurns(hasWrites: !operation.IsRead, keyCount: _size) =>
            KeyLoadOfTransactionWithTurn + (operation.ValuesSizeBytes / ValueSizeBytesPerKeyLoad),
        Kind.Transaction when _size > 1 => KeyLoadOfTransaction + (operation.ValuesSizeBytes / ValueSizeBytesPerKeyLoad),
        _ => 1 + (operation.ValuesSizeBytes / ValueSizeBytesPerKeyLoad),
    };
}
