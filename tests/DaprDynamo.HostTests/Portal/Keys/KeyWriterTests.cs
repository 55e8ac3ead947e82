using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Portal.Transfers;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Keys;

/// <summary>The writes of the Keys page, against a real node.</summary>
public sealed class KeyWriterTests(TransferFixture fixture) : IClassFixture<TransferFixture>, IAsyncLifetime
{
    private readonly string _prefix = $"{Guid.NewGuid():N}/";
    private AuditedKeyWriter _writer = null!;

    private IDaprDynamoClient Client => fixture.Client;

    private string Old => _prefix + "old";

    private string New => _prefix + "new";

    public async ValueTask InitializeAsync() => _writer = fixture.CreateWriter(await fixture.SignInAsync(TransferFixture.OperatorToken));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Rename_during_transfers_keeps_the_total()
    {
        for (var round = 0; round < 10; round++)
        {
            var (from, to, renamed) = ($"{Old}{round}", $"{_prefix}to{round}", $"{New}{round}");
            await Client.OverwriteAsync(from, 1000);
            await Client.OverwriteAsync(to, 1000);
            using var stop = new CancellationTokenSource();
            var transfers = TransferAsync(from, to, stop.Token);

            await _writer.RenameAsync(from, renamed);
            await stop.CancelAsync();
            await transfers;

            Assert.Empty(await ReadAsync(from));
            Assert.Equal(2000, Assert.Single(await ReadAsync(renamed)) + Assert.Single(await ReadAsync(to)));
        }
    }

    [Fact]
    public async Task Rename_keeps_the_expiry()
    {
        var written = await Client.OverwriteAsync(Old, 1, ttl: TimeSpan.FromHours(1));

        await _writer.RenameAsync(Old, New);

        Assert.Equal(written.ExpiresAt, (await Client.GetAsync<int>(New)).ExpiresAt);
    }

    [Theory]
    [InlineData(true, "already has a value")]
    [InlineData(false, "several values")]
    public async Task Rename_to_a_taken_name_or_of_siblings_changes_nothing(bool isTaken, string reason)
    {
        int[] values = isTaken ? [1] : [1, 2];
        await Client.OverwriteSiblingsAsync(Old, [.. values.Select(value => new SiblingValue<int>(value, null))]);
        await Client.OverwriteAsync(isTaken ? New : _prefix + "other", 9);

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => _writer.RenameAsync(Old, New));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Equal(values, await ReadAsync(Old));
        Assert.Equal(isTaken ? 9 : 0, (await ReadAsync(New)).Sum());
    }

    [Fact]
    public async Task Deleted_siblings_are_restored_linearizably_with_their_expiries()
    {
        var expiry = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        await Client.OverwriteSiblingsAsync<int>(Old, [new(1, expiry), new(2, expiry)]);
        var deleted = await _writer.DeleteAsync(Old, await Client.GetAsync<JsonElement>(Old));

        await _writer.RestoreAsync(Old, deleted, Assert.Fail);

        Assert.Equal([1, 2], await ReadAsync(Old));
        Assert.Equal(expiry, (await Client.GetAsync<int>(Old)).ExpiresAt);
    }

    [Fact]
    public async Task Delete_by_prefix_is_linearizable_and_accepts_siblings()
    {
        await Client.OverwriteSiblingsAsync<int>(Old, [new(1, null), new(2, null)]);

        await _writer.DeleteAllAsync(_prefix, _ => { }, Assert.Fail, CancellationToken.None);

        Assert.Empty(await ReadAsync(Old));
        Assert.Equal("done: 1 key", (await fixture.ReadLatestAuditEntryAsync()).Outcome);
    }

    private async Task<IEnumerable<int>> ReadAsync(string key) =>
        (await Client.GetAsync<int>(key, ReadConsistency.Strong)).Siblings.Order();

    private async Task TransferAsync(string from, string to, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Client.TransactAsync([from, to], Transfer, cancellationToken: CancellationToken.None);
        }

        void Transfer(KeySnapshot read, KeyTransaction write)
        {
            if (read.Get<int>(from) is { Exists: true } source)
            {
                write.Overwrite(from, source.Value - 1);
                write.Overwrite(to, read.Get<int>(to).Value + 1);
            }
        }
    }
}
