using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>No method of the client loses a part of a value silently.</summary>
public sealed class ValueSafetyTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = $"safety/{Guid.NewGuid():N}";

    public static TheoryData<string> UpdateMethods => ["Update", "Merge", "Transact"];

    // On this clock, no turn of a computed transaction ends because it is slow.
    private DaprDynamoClient Client =>
        field ??= new(new HttpClient(), LongTimeouts.Client with { BaseAddress = store.Address }, new FakeTimeProvider());

    [Theory]
    [MemberData(nameof(UpdateMethods))]
    public async Task Update_keeps_unknown_members_private_setters_and_the_expiry(string method)
    {
        var first = await Client.OverwriteAsync(_key, new { owner = "Ann", phone = "555", balance = 100 }, TimeSpan.FromHours(1));

        await UpdateAsync<Account>(method, old => old.Rename("Bo").Deposit(5));

        Assert.Equal("""{"owner":"Bo","phone":"555","balance":105,"initial":"B"}""", await ReadStoredAsync());
        Assert.Equal(first.ExpiresAt, (await Client.GetAsync<Account>(_key)).ExpiresAt);
    }

    [Theory]
    [MemberData(nameof(UpdateMethods))]
    public async Task Update_without_a_change_writes_nothing(string method)
    {
        var first = await Client.OverwriteAsync(_key, new PhoneContact("Ann", "555"));

        await UpdateAsync<Contact>(method, old => old with { Name = "Ann" });

        Assert.Equal(first.ETag, (await Client.GetAsync<Contact>(_key, ReadConsistency.Strong)).ETag);
    }

    [Fact]
    public async Task Update_without_a_change_still_sets_its_ttl()
    {
        await Client.OverwriteAsync(_key, 1);

        Assert.NotNull((await Client.UpdateAsync<int>(_key, old => old[0], TimeSpan.FromHours(1))).ExpiresAt);
    }

    [Fact]
    public async Task Update_that_returns_null_creates_no_key()
    {
        Assert.False((await Client.UpdateAsync<string?>(_key, _ => null)).Exists);
        Assert.False((await Client.MergeAsync<string?>(_key, _ => null, TimeSpan.FromHours(1))).Exists);
        Assert.False((await Client.GetAsync<string>(_key, ReadConsistency.Strong)).Exists);
    }

    [Fact]
    public async Task Computed_transaction_moves_a_value_with_its_unknown_members()
    {
        await Client.OverwriteAsync($"{_key}/old", new PhoneContact("Ann", "555"));

        await Client.TransactAsync([$"{_key}/old"], (read, write) =>
        {
            write.Create(_key, read.Get<Contact>($"{_key}/old").Value);
            write.Delete($"{_key}/old");
        });

        Assert.Equal(new PhoneContact("Ann", "555"), (await Client.GetAsync<PhoneContact>(_key)).Value);
    }

    [Fact]
    public async Task Put_keeps_the_expiry_and_does_not_bring_back_a_key_without_one()
    {
        var first = await Client.OverwriteAsync(_key, 1, TimeSpan.FromHours(1));

        var clock = await Client.PutAsync(_key, 2, first.Clock!);
        Assert.Equal(first.ExpiresAt, (await Client.GetAsync<int>(_key)).ExpiresAt);

        await Client.DeleteAsync(_key);
        await Assert.ThrowsAsync<DaprDynamoRequestException>(() => Client.PutAsync(_key, 3, clock));
    }

    [Fact]
    public async Task Derived_value_is_stored_whole_or_refused()
    {
        Contact contact = new PhoneContact("Ann", "555");

        await Client.OverwriteAsync(_key, contact);
        await Assert.ThrowsAsync<NotSupportedException>(() => Client.OverwriteAsync<List<Contact>>(_key, [contact]));

        Assert.Equal(contact, (await Client.GetAsync<PhoneContact>(_key)).Value);
    }

    [Fact]
    public async Task Derived_value_is_read_as_itself_and_as_its_base()
    {
        var mention = new Mention("ann", "hi");

        await Client.OverwriteAsync(_key, mention);

        Assert.Equal(mention, (await Client.GetAsync<Note>(_key)).Value);
        Assert.Equal(mention, (await Client.GetAsync<Mention>(_key)).Value);
    }

    [Fact]
    public async Task Computed_transactions_of_one_client_take_turns_in_any_order_of_keys()
    {
        string[] keys = [_key, $"{_key}/other"];
        var attemptCount = 0;

        await Task.WhenAll(Enumerable.Range(0, 32).Select(i => Client.TransactAsync([keys[i % 2], keys[1 - (i % 2)]], (read, write) =>
        {
            Interlocked.Increment(ref attemptCount);
            Array.ForEach(keys, key => write.Overwrite(key, read.Get<int>(key).Siblings.SingleOrDefault() + 1));
        }))).WithTimeoutAsync(() => $"{attemptCount} attempts have started, and conflicting ones wait for the stopped clock.");

        Assert.Equal((32, "32"), (attemptCount, await ReadStoredAsync()));
    }

    [Fact]
    public async Task Computed_transactions_that_only_read_a_shared_key_run_concurrently()
    {
        var (firstGate, othersStarted) = (new TaskCompletionSource(), new[] { new TaskCompletionSource(), new TaskCompletionSource() });
        var first = Client.TransactAsync([_key], (_, _) => firstGate.Task);
        var others = othersStarted.Select(started => Client.TransactAsync([_key], async (_, _) =>
        {
            started.SetResult();
            await Task.WhenAll(othersStarted.Select(each => each.Task));
        })).ToList();

        firstGate.SetResult();

        await Task.WhenAll([first, .. others]).WithTimeoutAsync();
    }

    [Fact]
    public async Task Typed_increments_use_the_stored_name_in_calls_batches_and_transactions()
    {
        await Client.OverwriteAsync(_key, new Badge(41));
        var (batch, transaction) = (new KeyBatch(), new KeyTransaction());
        batch.Increment<Badge>(_key, x => x.Unread, 10);
        var last = transaction.Increment<Badge>(_key, x => x.Unread, 100);
        transaction.Increment<Badge>($"{_key}/new", x => x.Unread);

        await Client.IncrementAsync<Badge>(_key, x => x.Unread);
        await Client.BatchAsync(batch);
        await Client.TransactAsync(transaction);

        Assert.Equal((152, """{"unread":152}"""), (last.Result.GetInt64(), await ReadStoredAsync()));
        Assert.Equal(new Badge(1), (await Client.GetAsync<Badge>($"{_key}/new")).Value);
    }

    [Fact]
    public async Task Typed_patch_counts_and_appends_a_derived_value()
    {
        var (client, note) = (Client, new Mention("ann", "hi"));
        await client.OverwriteAsync("inbox/ann", new Inbox(Unread: 0, Notes: []));

        await client.PatchAsync("inbox/ann", new KeyPatch<Inbox>().Increment(x => x.Unread).Append(x => x.Notes, note));

        var inbox = (await client.GetAsync<Inbox>("inbox/ann")).Value;
        Assert.Equal((1, note), (inbox.Unread, Assert.Single(inbox.Notes)));
    }

    private Task UpdateAsync<T>(string method, Func<T, T> change) => method switch
    {
        "Update" => Client.UpdateAsync<T>(_key, old => change(old[0])),
        "Merge" => Client.MergeAsync<T>(_key, old => change(old[0])),
        _ => Client.TransactAsync([_key], (read, write) => write.Overwrite(_key, change(read.Get<T>(_key).Value))),
    };

    private async Task<string> ReadStoredAsync() => (await Client.GetAsync<JsonElement>(_key)).Value.GetRawText();

    private sealed record Badge(int Unread);

    private sealed record Inbox(int Unread, List<Note> Notes);

    [JsonDerivedType(typeof(Mention), "mention")]
    private abstract record Note(string To);

    private sealed record Mention(string To, string Text) : Note(To);

    private record Contact(string Name);

    private sealed record PhoneContact(string Name, string Phone) : Contact(Name);

    private sealed class Account
    {
        public string Owner { get; set; } = "";

        public decimal Balance { get; private set; }

        public string Initial => Owner[..1];

        public Account Deposit(decimal amount) => new() { Owner = Owner, Balance = Balance + amount };

        public Account Rename(string owner) => new() { Owner = owner, Balance = Balance };
    }
}
