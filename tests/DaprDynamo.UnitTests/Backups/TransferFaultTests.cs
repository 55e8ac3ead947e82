using System.Net;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Fakes;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.UnitTests.Backups;

/// <summary>Tests how reading and writing entries react to a cluster that fails, with a fake client and a fake clock.</summary>
public sealed class TransferFaultTests
{
    private static readonly ReplicaCoverageResponse Complete =
        new() { ClusterId = "first", UnreadNodes = [], PendingHints = 0, HasUnreadPartitions = false };

    private readonly SkippingClock _clock = new();
    private readonly FakeStore _store = new();

    [Fact]
    public async Task Source_waits_for_hints_before_the_first_page_only()
    {
        _store.Pages.Enqueue(() => Page("stale", "stale", Complete with { PendingHints = 3 }));
        _store.Pages.Enqueue(() => Page("a", "a", Complete));
        _store.Pages.Enqueue(() => Page("b", null, Complete with { PendingHints = 3 }));

        Assert.Equal(["a", "b"], await ReadKeysAsync(Source(ReadScope.AllReplicas)));
        Assert.Equal(["", "", "a"], _store.RequestedPositions);
    }

    [Fact]
    public async Task Source_repeats_a_page_that_failed_or_lacks_a_replica()
    {
        _store.Pages.Enqueue(() => Page("a", "a", Complete));
        _store.Pages.Enqueue(() => throw new DaprDynamoUnavailableException("The node is gone."));
        _store.Pages.Enqueue(() => Page("stale", null, Complete with { UnreadNodes = ["node-2"] }));
        _store.Pages.Enqueue(() => Page("b", null, Complete));
        var source = Source(ReadScope.AllReplicas);

        Assert.Equal(["a", "b"], await ReadKeysAsync(source));
        Assert.Empty(source.Warnings);
    }

    [Theory]
    [InlineData("ignored", "The response does not say", false, false)]
    [InlineData("down", "node-2 could not be read. Some keys are missing", true, false)]
    [InlineData("lost", "The cluster has lost 2 corrupt records", false, false)]
    [InlineData("hints", "1 write has not reached every replica", true, true)]
    public async Task Gap_fails_a_complete_reading_and_marks_a_degraded_one(string gap, string reason, bool waits, bool degradedWaits)
    {
        _store.LastPage = Page("a", null, gap switch
        {
            "down" => Complete with { UnreadNodes = ["node-2"], HasUnreadPartitions = true },
            "lost" => Complete with { LostRecords = 2 },
            "hints" => Complete with { PendingHints = 1 },
            _ => null,
        });
        var degraded = Source(ReadScope.ReachableReplicas);

        var failure = await Assert.ThrowsAsync<DegradedClusterException>(() => ReadKeysAsync(Source(ReadScope.AllReplicas)));
        Assert.Equal(waits, _store.RequestedPositions.Count > 1);
        _store.RequestedPositions.Clear();
        Assert.Equal(["a"], await ReadKeysAsync(degraded));

        Assert.StartsWith(reason, failure.Message, StringComparison.Ordinal);
        Assert.Equal((failure.Message, degradedWaits), (string.Join(' ', degraded.Warnings), _store.RequestedPositions.Count > 1));
    }

    [Fact]
    public async Task Degraded_reading_retries_an_unread_key_before_it_skips_the_key()
    {
        var unread = Complete with { UnreadNodes = ["node-2"], UnreadKey = "a" };
        _store.Pages.Enqueue(() => new([], "a", unread));
        _store.Pages.Enqueue(() => Page("a", "a", Complete));
        for (var attempt = 0; attempt < 5; attempt++)
        {
            _store.Pages.Enqueue(() => new([], "b", unread with { UnreadKey = "b" }));
        }

        _store.Pages.Enqueue(() => Page("c", null, Complete));
        var source = Source(ReadScope.ReachableReplicas);

        Assert.Equal(["a", "c"], await ReadKeysAsync(source));
        Assert.Equal(["node-2 could not be read.", "No replica could read the key 'b'."], source.Warnings);
    }

    [Fact]
    public async Task Degraded_reading_retries_an_unread_key_even_after_many_failed_requests()
    {
        for (var attempt = 0; attempt < 5; attempt++)
        {
            _store.Pages.Enqueue(() => throw new DaprDynamoOverloadedException("Starting.", HttpStatusCode.ServiceUnavailable, null));
        }

        _store.Pages.Enqueue(() => new([], "a", Complete with { UnreadNodes = ["node-2"], UnreadKey = "a" }));
        _store.Pages.Enqueue(() => Page("a", null, Complete));
        var source = Source(ReadScope.ReachableReplicas);

        Assert.Equal(["a"], await ReadKeysAsync(source));
        Assert.Empty(source.Warnings);
    }

    [Fact]
    public async Task Source_fails_if_another_cluster_takes_over_the_address()
    {
        _store.Pages.Enqueue(() => Page("a", "a", Complete));
        _store.Pages.Enqueue(() => Page("b", null, Complete with { ClusterId = "second" }));

        await Assert.ThrowsAsync<DaprDynamoException>(() => ReadKeysAsync(Source(ReadScope.ReachableReplicas)));
    }

    [Fact]
    public async Task Source_fails_immediately_if_the_cluster_was_never_reached()
    {
        _store.Pages.Enqueue(() => throw new DaprDynamoUnavailableException("Connection refused."));

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => ReadKeysAsync(Source(ReadScope.AllReplicas)));
    }

    [Fact]
    public async Task Write_with_a_lost_response_is_retried_and_counted_as_written()
    {
        _store.Values["k00001"] = Value("\"other\"").Json;
        var attempts = new HashSet<string>();
        _store.FailureAfterWrite = key => attempts.Add(key) ? new QuorumNotReachedException("Too slow.", 2, 1, 3) : null;

        var report = await Writer().WriteAsync(Numbered("k", 3).ToAsyncEnumerable());

        Assert.Equal(new WriteReport { Written = 2, Existing = 1 }, report);
    }

    [Theory]
    [InlineData(HttpStatusCode.InsufficientStorage, 0)]
    [InlineData(HttpStatusCode.InternalServerError, TransferOptions.DefaultRetryTimeoutSeconds)]
    public async Task Lasting_write_failure_stops_the_writer_and_keeps_its_totals(HttpStatusCode status, int retrySeconds)
    {
        _store.FailureAfterWrite = key => key == "k00002" ? new DaprDynamoException("Failed.", status) : null;
        var writer = Writer();

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => writer.WriteAsync(Numbered("k", 3).ToAsyncEnumerable()));

        Assert.Equal((status, 2), (failure.Status, writer.Report.Written));
        Assert.InRange(_clock.Skipped.TotalSeconds, retrySeconds, retrySeconds * 1.05);
    }

    /// <summary>The last key already has the file's value, so only a batch with an unknown outcome may count it as written.</summary>
    [Theory]
    [InlineData(OperationOutcome.Unknown, 2, 1)]
    [InlineData(OperationOutcome.NotApplied, 1, 2)]
    public async Task Failed_batch_is_retried_and_its_keys_are_counted_once(OperationOutcome outcome, int written, int existing)
    {
        var entries = Numbered("k", 3);
        _store.Values["k00001"] = Value("\"other\"").Json;
        _store.Values["k00002"] = entries[2].Values[0].Json;
        _store.FailureOfBatch = number => number == 1 ? new QuorumNotReachedException("Too slow.", 2, 1, 3) { Outcome = outcome } : null;
        var writer = Writer();

        var report = await writer.WriteAsync(entries.ToAsyncEnumerable());

        Assert.Equal(new WriteReport { Written = written, Existing = existing }, report);
        Assert.Equal((2, outcome == OperationOutcome.Unknown), (_store.BatchCount, writer.HasHadUnknownOutcome));
        Assert.Equal(entries[0].Values[0].Json, _store.Values["k00000"]);
    }

    [Theory]
    [InlineData("unauthorized", 1, 0)]
    [InlineData("too large", 1, 0)]
    [InlineData("refused", 0, 0)]
    [InlineData("refused", 1, TransferOptions.DefaultRetryTimeoutSeconds)]
    [InlineData("overloaded", 0, TransferOptions.DefaultRetryTimeoutSeconds)]
    public async Task Lasting_batch_failure_is_retried_only_if_waiting_can_help(string cause, int acceptedBatches, int retrySeconds)
    {
        DaprDynamoException failure = cause switch
        {
            "unauthorized" => new DaprDynamoUnauthorizedException("Wrong token."),
            "too large" => new DaprDynamoRequestException("Too large for the proxy.", HttpStatusCode.RequestEntityTooLarge),
            "refused" => new DaprDynamoUnavailableException("Connection refused.") { WasNeverSent = true },
            _ => new DaprDynamoOverloadedException("Too busy.", HttpStatusCode.ServiceUnavailable, retryAfter: null),
        };
        _store.FailureOfBatch = number => number > acceptedBatches ? failure : null;
        var acceptedKeyCount = acceptedBatches * EntryWriter.MaxKeysPerBatch;
        var writer = Writer();

        var thrown = await Record.ExceptionAsync(() => writer.WriteAsync(Numbered("k", acceptedKeyCount + 1).ToAsyncEnumerable()));

        Assert.Same(failure, thrown);
        Assert.Equal(new WriteReport { Written = acceptedKeyCount }, writer.Report);
        Assert.InRange(_clock.Skipped.TotalSeconds, retrySeconds, retrySeconds * 1.05);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public async Task Outcome_is_unknown_only_if_a_rejection_cancels_another_batch(int rejectedBatch, bool isUnknown)
    {
        _store.StalledBatch = 2;
        _store.FailureOfBatch = number => number == rejectedBatch ? new DaprDynamoUnauthorizedException("Wrong token.") : null;
        var writer = Writer();

        await Assert.ThrowsAsync<DaprDynamoUnauthorizedException>(
            () => writer.WriteAsync(Numbered("k", 3 * EntryWriter.MaxKeysPerBatch).ToAsyncEnumerable()));

        Assert.Equal((rejectedBatch, isUnknown), (_store.BatchCount, writer.HasHadUnknownOutcome));
    }

    [Fact]
    public async Task Rate_limit_paces_reading_and_writing()
    {
        var options = new SourceOptions { Time = _clock, MaxKeysPerSecond = 10 };
        foreach (var number in Enumerable.Range(0, 21))
        {
            _store.Pages.Enqueue(() => Page($"k{number}", number < 20 ? "next" : null, coverage: null));
        }

        var entries = await new EntrySource(_store.Client, options).ReadAsync().ToListAsync();
        var afterReading = _clock.Skipped;
        await new EntryWriter(_store.Client, new WriteOptions { Time = _clock, MaxKeysPerSecond = 5 })
            .WriteAsync(entries.ToAsyncEnumerable());

        Assert.Equal((21, 2, 6), (_store.Values.Count, afterReading.TotalSeconds, _clock.Skipped.TotalSeconds));
    }

    [Theory]
    [InlineData(false, 100, 0)]
    [InlineData(true, 100, 300)]
    [InlineData(true, 5_000, 2_000)]
    public async Task Source_yields_to_a_busy_node_for_a_bounded_time(bool isBusy, int readMs, int pauseMs)
    {
        _store.Pages.Enqueue(() =>
        {
            _clock.Advance(TimeSpan.FromMilliseconds(readMs));
            return Page("a", "a", Complete with { IsNodeBusy = isBusy });
        });
        _store.Pages.Enqueue(() => Page("b", null, Complete));

        Assert.Equal(["a", "b"], await ReadKeysAsync(Source(ReadScope.AllReplicas)));
        Assert.Equal(readMs + pauseMs, _clock.Skipped.TotalMilliseconds);
    }

    private static KeyEntryPage<RawJson> Page(string key, string? next, ReplicaCoverageResponse? coverage) =>
        new([new(key, [new(Value("1").Json)])], next, coverage);

    private static async Task<List<string>> ReadKeysAsync(EntrySource source) =>
        await source.ReadAsync().Select(entry => entry.Key).ToListAsync();

    private EntrySource Source(ReadScope scope) => new(_store.Client, new SourceOptions { Scope = scope, Time = _clock });

    private EntryWriter Writer() => new(_store.Client, new WriteOptions { Time = _clock });

    private sealed class FakeStore
    {
        private DaprDynamoException? _batchFailure;

        internal IDaprDynamoClient Client => PartialMock.Of<IDaprDynamoClient>(this);

        internal Queue<Func<KeyEntryPage<RawJson>>> Pages { get; } = new();

        /// <summary>The page that is returned whenever <see cref="Pages"/> is empty.</summary>
        internal KeyEntryPage<RawJson>? LastPage { get; set; }

        internal List<string> RequestedPositions { get; } = [];

        internal Dictionary<string, RawJson> Values { get; } = [];

        internal Func<string, DaprDynamoException?> FailureAfterWrite { get; set; } = _ => null;

        /// <summary>Returns the failure of the batch with a number, counting from 1. An unknown outcome applies the writes first.</summary>
        internal Func<int, DaprDynamoException?> FailureOfBatch { get; set; } = _ => null;

        /// <summary>The number of a batch that gets no response; null for none.</summary>
        internal int? StalledBatch { get; set; }

        internal int BatchCount { get; private set; }

        /// <summary>Like the real client, it gives the failure of a request to each of its operations, and also throws it.</summary>
        public async Task BatchAsync(KeyBatch batch, CancellationToken cancellationToken)
        {
            BatchCount++;
            if (BatchCount == StalledBatch)
            {
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            _batchFailure = FailureOfBatch(BatchCount);
            await batch.ExecuteIndividuallyAsync(Client, cancellationToken);
            if (_batchFailure is not null)
            {
                throw _batchFailure;
            }
        }

        public Task<KeyEntryPage<T>> ListPageAsync<T>(
            string prefix, string after, int limit, bool readsAllReplicas, CancellationToken cancellationToken)
        {
            RequestedPositions.Add(after);
            return Task.FromResult((KeyEntryPage<T>)(object)(Pages.TryDequeue(out var page) ? page() : LastPage!));
        }

        public Task<CreateResult<T>> TryCreateAsync<T>(
            string key, T value, ValueExpiry? ttl, int? quorum, CancellationToken cancellationToken)
        {
            if (_batchFailure is { Outcome: OperationOutcome.NotApplied })
            {
                throw _batchFailure;
            }

            var isCreated = Values.TryAdd(key, (RawJson)(object)value!);
            return (_batchFailure ?? FailureAfterWrite(key)) is { } failure
                ? throw failure
                : Task.FromResult(new CreateResult<T>(isCreated, new([(T)(object)Values[key]], "clock", null)));
        }
    }
}
