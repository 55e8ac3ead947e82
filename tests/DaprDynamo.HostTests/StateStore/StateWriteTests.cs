using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;
using Grpc.Core;
using Grpc.Reflection.V1Alpha;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The behavior that Dapr expects of a state store with ETags, first-write concurrency and TTLs.</summary>
[Collection(StateStoreFixture.Collection)]
public sealed class StateWriteTests(StateStoreFixture store)
{
    private const string ExpireTime = "ttlExpireTime";

    private readonly FakeSidecar _sidecar = store.Sidecar;
    private readonly string _key = NewKey();

    [Fact]
    public async Task Reflection_lists_a_state_store_with_ETags_TTLs_and_transactions()
    {
        using var call = new ServerReflection.ServerReflectionClient(_sidecar.Channel).ServerReflectionInfo();
        await call.RequestStream.WriteAsync(new() { ListServices = "*" });
        await call.ResponseStream.MoveNext();

        var services = call.ResponseStream.Current.ListServicesResponse.Service.Select(service => service.Name);
        Assert.Contains("dapr.proto.components.v1.StateStore", services);
        Assert.Equal(["ETAG", "TTL", "TRANSACTIONAL"], (await _sidecar.Grpc.FeaturesAsync(new())).Names);
        await _sidecar.Grpc.PingAsync(new());
    }

    [Fact]
    public async Task Set_overwrites_and_delete_succeeds_even_if_the_key_has_no_value()
    {
        await _sidecar.DeleteAsync(_key);
        await _sidecar.SetAsync(_key, "1");
        await _sidecar.SetAsync(_key, "2");
        Assert.Equal("2", await _sidecar.ReadAsync(_key));

        await _sidecar.DeleteAsync(_key);

        Assert.Equal(new GetResponse(), await _sidecar.GetAsync(_key));
        await _sidecar.DeleteAsync(_key, etag: "");
    }

    [Fact]
    public async Task Concurrent_sets_leave_no_siblings()
    {
        await Task.WhenAll(Enumerable.Range(0, 16).Select(number => _sidecar.SetAsync(_key, $"{number}")));

        Assert.Single((await store.ClientOfNode(2).GetAsync<int>(_key, quorum: 3)).Siblings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ETag_admits_one_write(bool firstWrite)
    {
        await _sidecar.SetAsync(_key, "1");
        var etag = await _sidecar.ETagOfAsync(_key);

        await _sidecar.SetAsync(_key, "2", etag, firstWrite: firstWrite);

        await AssertETagErrorAsync(_sidecar.SetAsync(_key, "3", etag, firstWrite: firstWrite));
        await AssertETagErrorAsync(_sidecar.DeleteAsync(_key, etag));
        Assert.Equal("2", await _sidecar.ReadAsync(_key));
        await _sidecar.DeleteAsync(_key, await _sidecar.ETagOfAsync(_key));
        Assert.Null(await _sidecar.ReadAsync(_key));
    }

    [Theory]
    [InlineData("bad-etag", StatusCode.FailedPrecondition)]
    [InlineData("*", StatusCode.FailedPrecondition)]
    [InlineData("a,b", StatusCode.FailedPrecondition)]
    [InlineData("\"\"", StatusCode.InvalidArgument)]
    [InlineData("\"", StatusCode.InvalidArgument)]
    [InlineData("a\",\"b", StatusCode.InvalidArgument)]
    [InlineData("a\\", StatusCode.InvalidArgument)]
    [InlineData("é\n", StatusCode.InvalidArgument)]
    public async Task Foreign_ETag_is_a_mismatch_and_a_malformed_one_is_invalid(string etag, StatusCode expected)
    {
        await _sidecar.SetAsync(_key, "1");

        await AssertETagErrorAsync(_sidecar.SetAsync(_key, "2", etag), expected);
        await AssertETagErrorAsync(_sidecar.DeleteAsync(_key, etag), expected);

        Assert.Equal("1", await _sidecar.ReadAsync(_key));
    }

    [Fact]
    public async Task Empty_ETag_means_none_and_the_HTTP_API_has_the_same_ETag_in_quotes()
    {
        await _sidecar.SetAsync(_key, "1");
        await _sidecar.SetAsync(_key, "2", etag: "");
        var quoted = (await store.ClientOfNode(1).GetAsync<int>(_key)).ETag;

        Assert.Equal($"\"{await _sidecar.ETagOfAsync(_key)}\"", quoted);
        await _sidecar.SetAsync(_key, "3", quoted);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task First_write_without_an_ETag_only_creates(string? etag)
    {
        await _sidecar.SetAsync(_key, "1", etag, firstWrite: true);

        await AssertETagErrorAsync(_sidecar.SetAsync(_key, "2", etag, firstWrite: true));

        Assert.Equal("1", await _sidecar.ReadAsync(_key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task ETag_of_a_deleted_or_expired_value_never_matches_again(bool expires)
    {
        var etag = (await store.ClientOfNode(1).OverwriteAsync(_key, 1, ttl: expires ? TimeSpan.FromSeconds(1) : null)).ETag;
        await (expires ? WaitUntilExpiredAsync() : _sidecar.DeleteAsync(_key));

        await AssertETagErrorAsync(_sidecar.SetAsync(_key, "2", etag));
        await AssertETagErrorAsync(_sidecar.DeleteAsync(_key, etag));
        await _sidecar.SetAsync(_key, "1", firstWrite: true);
        await AssertETagErrorAsync(_sidecar.SetAsync(_key, "2", etag));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Value_expires_after_its_TTL()
    {
        await _sidecar.SetAsync(_key, "1", ttl: "1");

        await WaitUntilExpiredAsync();
    }

    [Theory]
    [InlineData(3600)]
    [InlineData(KeyApi.MaxTimeToLiveSeconds)]
    public async Task Get_and_bulk_get_report_the_expiry(long seconds)
    {
        var before = DateTimeOffset.UtcNow;
        await _sidecar.SetAsync(_key, "1", ttl: $"{seconds}", firstWrite: true);

        var text = (await _sidecar.GetAsync(_key)).Metadata[ExpireTime];

        var writtenAt = DateTimeOffset.ParseExact(text, "yyyy-MM-dd'T'HH:mm:ssK", CultureInfo.InvariantCulture).AddSeconds(-seconds);
        Assert.InRange(writtenAt, before.AddMinutes(-1), DateTimeOffset.UtcNow.AddMinutes(1));
        Assert.Equal(text, Assert.Single(await _sidecar.BulkGetAsync(_key)).Metadata[ExpireTime]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("0")]
    [InlineData("2147483647")]
    public async Task Set_without_a_usable_TTL_removes_the_expiry_also_under_an_ETag(string? ttl)
    {
        foreach (var usesETag in (bool[])[false, true])
        {
            await _sidecar.SetAsync(_key, "1", ttl: "3600");

            await _sidecar.SetAsync(_key, "2", usesETag ? await _sidecar.ETagOfAsync(_key) : null, ttl);

            var read = await _sidecar.GetAsync(_key);
            Assert.Equal(("2", 0), (read.Value.ToStringUtf8(), read.Metadata.Count));
        }
    }

    [Theory]
    [InlineData("foo")]
    [InlineData("-2")]
    [InlineData("1.5")]
    [InlineData("60s")]
    public async Task Invalid_TTL_is_rejected(string ttl)
    {
        await AssertFailsAsync(_sidecar.SetAsync(_key, "1", ttl: ttl), 400, "'ttlInSeconds' must be a whole number");

        Assert.Null(await _sidecar.ReadAsync(_key));
    }

    private Task WaitUntilExpiredAsync() =>
        Poll.ForValueAsync(async () => await _sidecar.ReadAsync(_key), value => value is null, "It does not expire.");
}
