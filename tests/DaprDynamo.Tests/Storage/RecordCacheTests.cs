using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Database;
using Xunit;
using static DaprDynamo.Tests.Storage.StoreSamples;

namespace DaprDynamo.Tests.Storage;

public sealed class RecordCacheTests
{
    private const int SizeBytes = 1024 * 1024;

    private readonly RecordCache _cache = new(SizeBytes);

    [Fact]
    public void Cache_returns_a_record_after_it_is_committed()
    {
        var record = Record("v");

        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(record));

        Assert.Same(record, _cache.Find(Key("k"), out _).Record);
    }

    [Fact]
    public void Removed_record_is_cached_as_absent()
    {
        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(Record("v")));
        _cache.SetCommittedState(Key("k"), CachedKeyState.Of((StoredRecord?)null));

        Assert.True(IsCached(Key("k")));
        Assert.Null(_cache.Find(Key("k"), out _).Record);
    }

    [Fact]
    public void Stale_read_does_not_overwrite_a_concurrent_write()
    {
        Assert.False(_cache.Find(Key("k"), out var writes).IsRecordCached);
        var written = Record("new");

        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(written));
        _cache.AddIfNoConcurrentWrite(Key("k"), CachedKeyState.Of(Record("old")), writes);

        Assert.Same(written, _cache.Find(Key("k"), out _).Record);
    }

    [Fact]
    public void Stored_value_and_Paxos_state_are_cached_independently()
    {
        var register = new StoredRegister(new byte[] { 1 });
        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(register));
        Assert.False(IsCached(Key("k")));

        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(Record("v")));

        Assert.True(IsCached(Key("k")));
        Assert.Same(register, _cache.Find(Key("k"), out _).Register);
    }

    [Fact]
    public void Cache_stays_within_its_size_limit_and_keeps_recently_used_records()
    {
        var used = Key("used");
        _cache.SetCommittedState(used, CachedKeyState.Of(Record("v")));
        var others = Enumerable.Range(0, 20_000).Select(number => Key($"other/{number}")).ToList();

        foreach (var other in others)
        {
            _cache.SetCommittedState(other, CachedKeyState.Of(Record("v")));
            Assert.True(IsCached(used));
        }

        // Each cached record takes more than 600 bytes, including its key and the object overhead.
        Assert.InRange(others.Count(IsCached), 1, SizeBytes / 600);
    }

    [Fact]
    public void Record_larger_than_the_cache_is_not_cached_and_evicts_its_old_version()
    {
        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(Record("v")));
        _cache.SetCommittedState(Key("k"), CachedKeyState.Of(Record(new string('x', SizeBytes))));

        Assert.False(IsCached(Key("k")));
    }

    [Fact]
    public void Cache_of_size_zero_keeps_nothing()
    {
        var none = new RecordCache(0);

        none.SetCommittedState(Key("k"), CachedKeyState.Of(Record("v")));

        Assert.False(none.Find(Key("k"), out _).IsRecordCached);
    }

    private bool IsCached(Key key) => _cache.Find(key, out _).IsRecordCached;
}
