using System.IO.Compression;
using System.IO.Pipelines;
using System.Net;
using System.Text.Json;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Transfers;
using DaprDynamo.TestKit.Backups;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.HostTests.Portal.Transfers.TransferFixture;

namespace DaprDynamo.HostTests.Portal.Transfers;

/// <summary>Downloads and imports below the page: rights, audit entries, limits and failures.</summary>
public sealed class TransferTests(TransferFixture fixture) : IClassFixture<TransferFixture>
{
    private const int MiB = 1024 * 1024;

    private readonly string _prefix = $"{Guid.NewGuid():N}/";

    [Fact]
    public async Task Import_writes_only_after_the_preview_and_is_audited()
    {
        await fixture.Client.CreateAsync($"{_prefix}1", "old");
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));

        await OpenAsync(session, "people.csv", "id;name\n1;Ann\n2;Bob\n2;Cy\n");
        Assert.Contains("Set 'Key field'", session.Error, StringComparison.Ordinal);
        Assert.Equal(["id", "name"], session.KeyCandidates);

        await session.ChangeAsync(new ImportForm { KeyField = "id", Prefix = _prefix });
        await session.WriteAsync(overwrites: true, isDryRun: true);
        Assert.Equal("2 keys would be written, 1 of them replacing an existing key, 1 skipped as invalid", session.Outcome!.Summary);
        Assert.Single(await fixture.Client.ListAsync(_prefix).ToListAsync());

        await session.WriteAsync(overwrites: false, isDryRun: false);
        Assert.Equal("""{"id":"2","name":"Bob"}""", await ReadAsync("2"));
        Assert.Equal("\"old\"", await ReadAsync("1"));
        var entry = await fixture.ReadLatestAuditEntryAsync();
        Assert.Equal(("operator", $"import file people.csv with prefix {_prefix}"), (entry.Who, entry.What));
        Assert.Equal("done: 1 key written, 1 left unchanged because the key exists, 1 skipped as invalid", entry.Outcome);
    }

    [Theory]
    [InlineData("id,v\n1,Plzeň", "", "Central European", "\"Plzeň\"")]
    [InlineData("id,v\n1,\"1,250\"", "v=number", "Decimal comma: 1.234,5", "1.250")]
    [InlineData("id,v\n1,\"a", "", "Quotes are text", "\"\\\"a\"")]
    [InlineData("id,v\n1,1.2E+11", "", "Accept the loss", "\"1.2E+11\"")]
    public async Task Doubtful_file_offers_answers_that_apply_only_to_it(string text, string types, string answer, string value)
    {
        var content = ImportOptionParser.ParseEncoding("windows-1250").GetBytes(text);
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        await OpenAsync(session, "first.csv", content);
        await session.ChangeAsync(new() { KeyField = "id", ValueField = "v", Types = types });

        await session.ChangeAsync(session.Form.AnswersTo(session.Question).Single(offered => offered.Label == answer).Form);
        Assert.Equal($"1={value}", ImportRun.Format(Assert.Single(session.Plan!.Check.Preview)));

        await OpenAsync(session, "second.csv", content);
        Assert.Equal(new ImportForm(), session.Form);
        Assert.Null(session.Plan);
    }

    [Fact]
    public async Task Export_of_some_columns_does_not_replace_values()
    {
        await fixture.Client.CreateAsync($"{_prefix}1", "old");
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        await OpenAsync(session, "report.csv", $"'key,name\n'{_prefix}1,Ann\n");

        await session.WriteAsync(overwrites: true, isDryRun: false);

        Assert.Equal("\"old\"", await ReadAsync("1"));
        Assert.NotNull(session.Error);
    }

    [Fact]
    public async Task Gzip_file_that_is_no_backup_is_imported_with_the_fields_of_the_form()
    {
        using var file = new MemoryStream();
        await using (var gzip = new GZipStream(file, CompressionLevel.Fastest))
        {
            await gzip.WriteAsync("""{"rows":[{"id":"a","v":"NTQzMg==","until":1896091200}]}"""u8.ToArray());
        }

        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        await OpenAsync(session, "rows.json.gz", file.ToArray());
        Assert.EndsWith("If the records are in 'rows', set 'Records path' to its path.", session.Error, StringComparison.Ordinal);

        await session.ChangeAsync(
            new() { RecordsPath = "rows", KeyField = "id", ValueField = "v", Base64 = "value", ExpiryField = "until" });

        Assert.Equal("a=\"5432\" @ 2030-01-31 12:00:00.000", ImportRun.Format(Assert.Single(session.Plan!.Check.Preview)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Viewer_cannot_upload_and_a_signed_out_operator_cannot_write()
    {
        await using var viewer = fixture.CreateSession(await fixture.SignInAsync(ViewerToken));
        await OpenAsync(viewer, "a.csv", "key,value\na,b");
        Assert.Equal(("You have read-only access.", null), (viewer.Error, viewer.File));

        var user = await fixture.SignInAsync(OperatorToken);
        await using var session = fixture.CreateSession(user);
        await OpenAsync(session, "a.csv", $"key,value\n{_prefix}a,b");
        await fixture.Get<SignInRegistry>().EndAsync(user);
        await session.WriteAsync(overwrites: false, isDryRun: false);

        Assert.Empty(await fixture.Client.ListAsync(_prefix).ToListAsync());
        Assert.Equal("You have read-only access.", (await fixture.ReadLatestAuditEntryAsync()).Outcome);
    }

    [Fact]
    public async Task Plan_always_belongs_to_the_latest_options()
    {
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        await OpenAsync(session, "a.csv", "key,value\na,b");

        var changes = Enumerable.Range(0, 20).Select(number => session.ChangeAsync(new ImportForm { Prefix = $"{number}/" })).ToList();
        await Task.WhenAll(changes);

        Assert.Null(session.Error);
        Assert.Equal("19/a", Assert.Single(session.Plan!.Check.Preview).Key);
    }

    [Fact]
    public async Task Uploads_are_limited_in_size_and_in_total_until_their_pages_close()
    {
        var user = await fixture.SignInAsync(OperatorToken);
        await using var session = fixture.CreateSession(user);
        const long Largest = UploadStore.MaxFileSizeMiB * MiB;
        await session.OpenAsync("a.csv", Largest + 1, () => throw new NotSupportedException());
        Assert.StartsWith("The file is larger than 256 MiB.", session.Error, StringComparison.Ordinal);

        // Two uploads that send nothing reserve the whole quota.
        ImportSession[] stalled = [fixture.CreateSession(user), fixture.CreateSession(user)];
        var uploads = Array.ConvertAll(stalled, page => page.OpenAsync("b.csv", Largest, () => new Pipe().Reader.AsStream()));
        await OpenAsync(session, "a.csv", "key,value\na,b");
        Assert.StartsWith("The portal has no space", session.Error, StringComparison.Ordinal);

        await Task.WhenAll(stalled.Select(page => page.DisposeAsync().AsTask()).Concat(uploads));
        await OpenAsync(session, "a.csv", "key,value\na,b");
        Assert.NotNull(session.Plan);
    }

    [Fact]
    public async Task Download_needs_a_sign_in_works_once_and_is_audited()
    {
        await fixture.Client.CreateAsync($"{_prefix}a", 1);
        var download = new Download(new DownloadRequest(_prefix, DataFormat.JsonLines));
        var outcome = fixture.Get<DownloadRegistry>().OfferAsync(download);
        await fixture.Get<SignInRegistry>().EndAsync(await fixture.SignInAsync(ViewerToken));
        using var anonymous = await fixture.Portal.Http.GetAsync(download.Url);
        Assert.Equal(HttpStatusCode.Redirect, anonymous.StatusCode);

        await fixture.SignInAsync(ViewerToken);
        using var response = await fixture.Portal.Http.GetAsync(download.Url);

        Assert.Equal($$"""{"key":"{{_prefix}}a","value":1}""" + "\n", await response.Content.ReadAsStringAsync());
        Assert.EndsWith(".jsonl", response.Content.Headers.ContentDisposition!.FileName, StringComparison.Ordinal);
        Assert.True(response.Headers.CacheControl!.NoStore);
        Assert.Equal("1 key", (await outcome).Summary);
        var entry = await fixture.ReadLatestAuditEntryAsync();
        Assert.Equal(("viewer", $"export keys with prefix {_prefix} as jsonl", "done: 1 key"), (entry.Who, entry.What, entry.Outcome));
        Assert.True(entry.EndedAt is not null, "The entry must complete one that was written when the download started.");
        using var again = await fixture.Portal.Http.GetAsync(download.Url);
        Assert.Equal(HttpStatusCode.NotFound, again.StatusCode);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(500_000)]
    public async Task Failed_download_never_looks_complete(int sizeBeforeFailure)
    {
        await fixture.Client.CreateAsync($"{_prefix}a", new { text = new string('x', sizeBeforeFailure) });
        await fixture.Client.CreateAsync($"{_prefix}b", "not an object");
        await fixture.SignInAsync(ViewerToken);
        var download = new Download(new DownloadRequest(_prefix, DataFormat.Csv) { Columns = ["text"] });
        var outcome = fixture.Get<DownloadRegistry>().OfferAsync(download);

        await Assert.ThrowsAsync<HttpRequestException>(() => fixture.Portal.Http.GetByteArrayAsync(download.Url));

        Assert.Contains("is not an object", (await outcome).Error, StringComparison.Ordinal);
        Assert.EndsWith("(incomplete)", (await fixture.ReadLatestAuditEntryAsync()).Outcome, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Downloads_are_limited_and_expire_unless_the_browser_requests_them()
    {
        var time = new FakeTimeProvider();
        var registry = new DownloadRegistry(time);
        var downloads = Enumerable.Range(0, DownloadRegistry.MaxDownloads + 1).Select(_ => new Download(new("", null))).ToList();
        var outcomes = downloads.ConvertAll(registry.OfferAsync);
        Assert.StartsWith("The portal is already sending", (await outcomes[^1]).Error, StringComparison.Ordinal);

        time.Advance(DownloadRegistry.RequestTimeout);

        Assert.StartsWith("The browser did not request", (await outcomes[0]).Error, StringComparison.Ordinal);
        Assert.Null(registry.Claim(downloads[0].Id));
    }

    [Fact]
    public async Task Downloaded_backup_is_restored_by_prefix_unless_it_is_truncated()
    {
        await fixture.Client.CreateAsync($"{_prefix}a", 1);
        await fixture.Client.CreateAsync($"{_prefix}b", 2);
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        var download = new Download(new DownloadRequest(_prefix, Format: null));
        var outcome = fixture.Get<DownloadRegistry>().OfferAsync(download);
        var backup = await fixture.Portal.Http.GetByteArrayAsync(download.Url);
        Assert.Equal("2 keys", (await outcome).Summary);
        Assert.NotNull((await new BackupFileReader(new MemoryStream(backup)).VerifyAsync()).ConsistentAt);
        await fixture.Client.DeleteAllAsync(_prefix);

        await OpenAsync(session, "backup.gz", backup[..^30]);
        Assert.Null(session.Plan);
        Assert.StartsWith("The backup is ", session.Error, StringComparison.Ordinal);

        await OpenAsync(session, "backup.gz", backup);
        await session.ChangeAsync(new ImportForm { RestoredPrefix = $"{_prefix}b" });
        await session.WriteAsync(overwrites: false, isDryRun: false);
        Assert.Equal([$"{_prefix}b"], await fixture.Client.ListAsync(_prefix).ToListAsync());
        Assert.Equal($"restore file backup.gz with prefix {_prefix}b", (await fixture.ReadLatestAuditEntryAsync()).What);
    }

    [Theory]
    [InlineData(false, "5")]
    [InlineData(true, "0")]
    public async Task Restore_beside_differing_keys_needs_a_choice_and_spares_a_live_lock(bool overwrites, string paid)
    {
        var saved = await Samples.FileOfAsync(
            ((string[])["cart", "lock", "paid"]).Select(name => Samples.EntryOf(_prefix + name, Samples.Value("0"))));
        await fixture.Client.CreateAsync($"{_prefix}paid", 5);
        await fixture.Client.CreateAsync($"{_prefix}lock", "holder", TimeSpan.FromHours(1));
        await using var session = fixture.CreateSession(await fixture.SignInAsync(OperatorToken));
        await OpenAsync(session, "backup.gz", saved);
        await session.ChangeAsync(new ImportForm { RestoredPrefix = _prefix });

        await session.WriteAsync(overwrites: false, isDryRun: false);
        Assert.NotNull(session.Outcome!.Error);
        Assert.Equal(2, await fixture.Client.ListAsync(_prefix).CountAsync());
        await session.WriteAsync(overwrites, isDryRun: false, keepsExisting: !overwrites);

        Assert.Equal(["0", "\"holder\"", paid], [await ReadAsync("cart"), await ReadAsync("lock"), await ReadAsync("paid")]);
    }

    private async Task<string> ReadAsync(string name) => (await fixture.Client.GetAsync<JsonElement>(_prefix + name)).Value.GetRawText();
}
