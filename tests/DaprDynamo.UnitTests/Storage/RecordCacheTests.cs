using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Database;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

public sealed class RecordCacheTests
{
    private const int SizeBytes = 1024 * 1024;

    private readonly RecordCache _cache = new(SizeBytes);

    [Fact]
    public void First_use_admits_a_small_value_while_there_is_free_space()
    {
        _cache.OnCommitted(Key("written"), CachedKeyState.Of(Record("v")));
        _cache.OnCommitted(Key("large"), CachedKeyState.Of(Record(new string('v', 20_000))));
        Read(Key("read"));

        Assert.Equal((true, true, false), (IsCached(Key("written")), IsCached(Key("read")), IsCached(Key("large"))));
    }

    [Fact]
    public void Write_to_a_half_full_cache_updates_a_cached_key_and_admits_no_other()
    {
        Scan();
        var record = Record("new");
        _cache.Add(Key("cached"), CachedKeyState.Of(Record("old")));

        _cache.OnCommitted(Key("cached"), CachedKeyState.Of(record));
        _cache.OnCommitted(Key("other"), CachedKeyState.Of(record));

        Assert.Equal(record, _cache.Find(Key("cached"), KeyParts.Both, out _).Record);
        Assert.False(IsCached(Key("other")));
    }

    [Fact]
    public void Scan_does_not_evict_the_keys_in_use()
    {
        Read(Key("used"));
        Read(Key("used"));

        Scan();

        Assert.True(IsCached(Key("used")));
        Assert.InRange(_cache.SizeBytes, 0, SizeBytes * 6 / 10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Cache_never_returns_an_outdated_record_whatever_it_admits_or_evicts(int seed)
    {
        var random = new Random(seed);
        var small = new RecordCache(64 * 1024);
        var committed = new Dictionary<Key, StoredRecord>();
        var hits = 0;
        for (var step = 0; step < 20_000; step++)
        {
            var key = Key($"key/{random.Next(200)}");
            var cached = small.Find(key, KeyParts.Both, out var writeCount);
            var read = committed.GetValueOrDefault(key);
            Assert.True(!cached.IsRecordCached || cached.Record == read);
            hits += cached.IsRecordCached ? 1 : 0;
            if (random.Next(3) == 0)
            {
                committed[key] = Record(new string('v', random.Next(300)), changedAtMs: step);
                small.OnCommitted(key, CachedKeyState.Of(committed[key]));
            }

            small.Offer(key, CachedKeyState.Of(read), writeCount);
        }

        Assert.InRange(hits, 1000, 19_000);
    }

    [Fact]
    public void Keys_that_come_and_go_leave_the_cache_small()
    {
        var large = new RecordCache(1024 * SizeBytes);
        foreach (var key in Enumerable.Range(0, 50_000).Select(number => Key($"session/{number}")))
        {
            large.Add(key, CachedKeyState.Of(Record("v")));
            large.OnCommitted(key, CachedKeyState.Of((StoredRecord?)null));
        }

        Assert.InRange(large.SizeBytes, 0, SizeBytes);
    }

    [Fact]
    public void Working_set_fits_into_twice_the_size_of_its_keys_and_values()
    {
        var keys = Enumerable.Range(0, 3_000).Select(number => Key($"customers/{number:D12}")).ToList();

        keys.ForEach(key => _cache.Add(key, CachedKeyState.Of(Record(new string('v', 128)))));

        Assert.All(keys, key => Assert.True(IsCached(key)));
        Assert.Equal(keys.Count, _cache.HitCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20_000)]
    public void Small_and_large_states_come_back_whole(int valueLength)
    {
        var record = Record(new string('v', valueLength), changedAtMs: 77);
        _cache.Add(Key("k"), CachedKeyState.Of(record));
        foreach (var register in (StoredRegister?[])[Register("r"), StoredRegister.Corrupt, null])
        {
            _cache.OnCommitted(Key("k"), CachedKeyState.Of(register));

            var state = _cache.Find(Key("k"), KeyParts.Both, out _);
            Assert.Equal((record, Value(record)), (state.Record, Value(state.Record)));
            Assert.Equal((true, Text(register)), (state.IsRegisterCached, Text(state.Register)));
        }
    }

    [Fact]
    public void Readers_share_a_large_record()
    {
        var record = Record(new string('v', 20_000));

        _cache.Add(Key("k"), CachedKeyState.Of(record));

        Assert.Same(record, _cache.Find(Key("k"), KeyParts.Record, out _).Record);
    }

    [Fact]
    public void Stale_read_does_not_overwrite_a_concurrent_write()
    {
        _cache.Add(Key("k"), CachedKeyState.Of(Register("r")));
        Assert.False(_cache.Find(Key("k"), KeyParts.Both, out var writes).IsRecordCached);
        var written = Record("new");

        _cache.OnCommitted(Key("k"), CachedKeyState.Of(written));
        _cache.Offer(Key("k"), CachedKeyState.Of(Record("old")), writes);

        Assert.Equal(written, _cache.Find(Key("k"), KeyParts.Both, out _).Record);
    }

    [Fact]
    public void Slow_reader_cannot_cache_the_old_record_during_a_commit()
    {
        var written = CachedKeyState.Of(Record("new"));
        _cache.Find(Key("k"), KeyParts.Both, out var writes);
        _cache.BeginCommit(Key("k"), written);

        _cache.Offer(Key("k"), written, writes);
        _cache.Offer(Key("k"), CachedKeyState.Of(Record("old")), writes);

        Assert.False(IsCached(Key("k")));
    }

    [Fact]
    public void Reader_gets_the_cached_record_until_the_commit_reaches_the_cache()
    {
        var written = CachedKeyState.Of(Record("new"));
        _cache.Find(Key("k"), KeyParts.Both, out var writes);
        _cache.Add(Key("k"), CachedKeyState.Of(Record("old")));
        _cache.BeginCommit(Key("k"), written);

        Assert.Equal("old", Value(_cache.Offer(Key("k"), written, writes).Record));

        _cache.OnCommitted(Key("k"), written);
        Assert.Equal("new", Value(_cache.Find(Key("k"), KeyParts.Both, out _).Record));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Key_is_admitted_again_after_its_commit_has_ended(bool isCommitted)
    {
        var written = CachedKeyState.Of(Record("v"));
        _cache.BeginCommit(Key("k"), written);
        if (isCommitted)
        {
            _cache.OnCommitted(Key("k"), written);
        }
        else
        {
            _cache.OnCommitFailed(Key("k"));
        }

        Read(Key("k"));
        Read(Key("k"));

        Assert.True(IsCached(Key("k")));
    }

    [Fact]
    public void Stored_value_and_Paxos_state_are_cached_independently()
    {
        var register = new StoredRegister(new byte[] { 1 });
        _cache.Add(Key("k"), CachedKeyState.Of(register));
        Assert.False(IsCached(Key("k")));

        _cache.Add(Key("k"), CachedKeyState.Of(Record("v")));

        Assert.True(IsCached(Key("k")));
        Assert.Equal(register.Bytes, _cache.Find(Key("k"), KeyParts.Register, out _).Register!.Bytes);
    }

    [Fact]
    public void Cache_stays_within_its_size_limit_and_keeps_recently_used_records()
    {
        var used = Key("used");
        _cache.Add(used, CachedKeyState.Of(Record("v")));
        var others = Enumerable.Range(0, 20_000).Select(number => Key($"other/{number}")).ToList();

        foreach (var other in others)
        {
            _cache.Add(other, CachedKeyState.Of(Record("v")));
            Assert.True(IsCached(used));
        }

        Assert.InRange(_cache.SizeBytes, SizeBytes / 2, SizeBytes);
    }

    [Fact]
    public void Record_larger_than_the_cache_is_not_cached_and_evicts_its_old_version()
    {
        _cache.Add(Key("k"), CachedKeyState.Of(Record("v")));
        _cache.OnCommitted(Key("k"), CachedKeyState.Of(Record(new string('x', SizeBytes))));

        Assert.False(IsCached(Key("k")));
    }

    [Fact]
    public void Cache_of_size_zero_keeps_nothing()
    {
        var none = new RecordCache(0);

        none.Add(Key("k"), CachedKeyState.Of(Record("v")));

        Assert.False(none.Find(Key("k"), KeyParts.Both, out _).IsRecordCached);
    }

    private void Scan() => Enumerable.Range(0, 20_000).Select(number => Key($"scanned/{number}")).ToList().ForEach(Read);

    private void Read(Key key)
    {
        _cache.Find(key, KeyParts.Both, out var writeCount);
        _cache.Offer(key, CachedKeyState.Of(Record("v")), writeCount);
    }

    private bool IsCached(Key key) => _cache.Find(key, KeyParts.Both, out _).IsRecordCached;
}
