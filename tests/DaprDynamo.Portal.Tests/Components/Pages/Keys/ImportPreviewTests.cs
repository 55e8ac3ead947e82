using System.Text;
using Bunit;
using DaprDynamo.Backup.Files;
using DaprDynamo.Portal.Components.Pages.Keys.Transfers;
using DaprDynamo.Portal.Transfers;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class ImportPreviewTests : PortalTestContext
{
    private const string Reason = "The ring has changed.";

    private static readonly DateTimeOffset StartedAt = new(2030, 1, 31, 3, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(true, "2030-01-31 03:20")]
    [InlineData(false, "2030-01-31 03:00")]
    public async Task Backup_shows_its_moment_or_why_it_has_none(bool isConsistent, string time)
    {
        await using var file = new MemoryStream();
        var origin = new BackupOrigin(StartedAt, "", ClusterId: null) { ConsistentAt = isConsistent ? StartedAt.AddMinutes(20) : null };
        await using (var writer = new BackupFileWriter(file, origin) { NotConsistentReason = isConsistent ? null : Reason })
        {
            await writer.CompleteAsync([], default);
        }

        var plan = await ImportPlan.CreateAsync(new("a.backup", file, IsBackup: true, () => { }), new(), temporaryDirectory: "", default);
        var preview = Render<ImportPreview>(parameters => parameters.Add(it => it.Plan, plan));

        Assert.Equal(time, preview.Find("time").TextContent);
        Assert.Equal(!isConsistent, preview.Find("p").TextContent.Contains("not consistent", StringComparison.Ordinal));
        Assert.Equal(isConsistent ? [] : [Reason], preview.FindAll("li").Select(static item => item.TextContent));
    }

    [Fact]
    public async Task File_with_owned_keys_is_read_once()
    {
        await using var file = new CountingStream("""{"key":"locks/a","value":1}""");

        var plan = await ImportPlan.CreateAsync(new("a.jsonl", file, IsBackup: false, () => { }), new(), Path.GetTempPath(), default);

        Assert.Equal((1, file.Length), (Assert.Single(plan.Owned.CountByOwner).Value, file.ReadBytes));
    }

    private sealed class CountingStream(string text) : MemoryStream(Encoding.UTF8.GetBytes(text))
    {
        internal long ReadBytes { get; private set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = base.Read(buffer, offset, count);
            ReadBytes += read;
            return read;
        }
    }
}
