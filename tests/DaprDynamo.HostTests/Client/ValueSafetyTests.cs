using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>No method of the client loses a part of a value silently.</summary>
public sealed class ValueSafetyTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = $"safety/{Guid.NewGuid():N}";
    private readonly FakeLogger _logger = new();

    public static TheoryData<string> UpdateMethods => ["Update", "Merge", "Transact"];

    // On this clock, no turn of a computed transaction ends because it is slow.
    private DaprDynamoClient Client =>
        field ??= new(new HttpClient(), LongTimeouts.Client with { BaseAddress = store.Address }, new FakeTimeProvider(), _logger);

    [Fact]
    public async Task Read_throws_after_a_patch_has_added_a_member_in_another_case()
    {
        await Client.OverwriteAsync(_key, new Badge(41));
        await Client.PatchAsync(_key, new KeyPatch().Add("/Unread", 1));

        var failure = await Assert.ThrowsAsync<JsonException>(() => Client.GetAsync<Badge>(_key));

        Assert.Contains("'unread' and 'Unread'", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(UpdateMethods))]
    public async Task Update_that_would_reset_a_private_setter_throws_and_writes_nothing(string method)
    {
        await Client.OverwriteAsync(_key, new Account { Owner = "Ann" }.Deposit(100));

        var failure = await Assert.ThrowsAsync<NotSupportedException>(() => UpdateAsync<Account>(method, old => old.Rename("Anna")));

        Assert.Contains("Account.Balance", failure.Message, StringComparison.Ordinal);
        Assert.Equal("""{"owner":"Ann","balance":100,"initial":"A"}""", await ReadStoredAsync());
    }

    [Theory]
    [MemberData(nameof(UpdateMethods))]
    public async Task Update_throws_before_it_stores_what_it_cannot_read_back(string method)
    {
        await Client.OverwriteAsync(_key, new Account { Owner = "Ann" });
        await UpdateAsync<Account>(method, old => old.Rename("Bo"));

        await Assert.ThrowsAsync<NotSupportedException>(() => UpdateAsync<Account>(method, old => old.Deposit(100)));

        Assert.Equal("""{"owner":"Bo","balance":0,"initial":"B"}""", await ReadStoredAsync());
    }

    [Fact]
    public async Task Computed_transaction_may_read_a_part_of_a_value_but_not_move_it()
    {
        await Client.OverwriteAsync(_key, new Account { Owner = "Ann" }.Deposit(100));

        await Client.TransactAsync([_key], (read, write) => write.Overwrite($"{_key}/owner", read.Get<Account>(_key).Value.Owner));

        await Assert.ThrowsAsync<NotSupportedException>(() => Client.TransactAsync([_key], (read, write) =>
        {
            write.Create($"{_key}/moved", read.Get<Account>(_key).Value);
            write.Delete(_key);
        }));
    }

    [Theory]
    [MemberData(nameof(UpdateMethods))]
    public async Task Update_that_drops_unknown_members_warns_once(string method)
    {
        for (var i = 0; i < 2; i++)
        {
            await Client.OverwriteAsync(_key, new PhoneContact("Ann", "555"));
            await UpdateAsync<Contact>(method, old => old with { Name = "Anna" });
        }

        Assert.Matches("Contact.*'phone'.*JsonExtensionData", Assert.Single(_logger.Collector.GetSnapshot()).Message);
    }

    [Fact]
    public async Task Base_variable_that_hides_members_warns_once_for_each_type()
    {
        Contact contact = new PhoneContact("Ann", "555");
        var batch = new KeyBatch();
        batch.Overwrite<List<Contact>>(_key, [contact, new MailContact("Bo", "bo@example.com"), new Contact("Cy")]);

        await Client.OverwriteAsync(_key, contact);
        await Client.BatchAsync(batch);

        Assert.Collection(
            _logger.Collector.GetSnapshot(),
            first => Assert.Matches("PhoneContact.*'Phone'", first.Message),
            second => Assert.Matches("MailContact.*'Mail'", second.Message));
    }

    [Fact]
    public async Task Derived_value_is_read_as_itself_and_as_its_base()
    {
        var mention = new Mention("ann", "hi");

        await Client.OverwriteAsync(_key, mention);

        Assert.Equal(mention, (await Client.GetAsync<Note>(_key)).Value);
        Assert.Equal(mention, (await Client.GetAsync<Mention>(_key)).Value);
        Assert.Empty(_logger.Collector.GetSnapshot());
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

    private sealed record MailContact(string Name, string Mail) : Contact(Name);

    private sealed class Account
    {
        public string Owner { get; set; } = "";

        public decimal Balance { get; private set; }

        public string Initial => Owner[..1];

        public Account Deposit(decimal amount) => new() { Owner = Owner, Balance = Balance + amount };

        public Account Rename(string owner) => new() { Owner = owner, Balance = Balance };
    }
}
