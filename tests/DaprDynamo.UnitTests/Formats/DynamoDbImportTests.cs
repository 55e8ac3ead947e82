using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>DynamoDB's rules for keys and TTLs.</summary>
public sealed class DynamoDbImportTests
{
    private static readonly ImportOptions WithTtl = ImportRun.ById with { ExpiryField = "ttl" };

    [Theory]
    [InlineData("N", 1, 1, true)]
    [InlineData("N", -1, 1, true)]
    [InlineData("N", -1820, 1, true)]
    [InlineData("N", -1830, 1, false)]
    [InlineData("N", 3640, 1, true)]
    [InlineData("N", 3800, 1, false)]
    [InlineData("N", -1, 1000, false)]
    [InlineData("N", 1, 1000, false)]
    [InlineData("S", -1, 1, false)]
    [InlineData("S", 1, 1, false)]
    public async Task TTL_counts_only_as_a_number_of_seconds_in_range(string type, int daysAhead, int unitsPerSecond, bool expires)
    {
        var seconds = DateTimeOffset.UtcNow.AddDays(daysAhead).ToUnixTimeSeconds();

        var run = await ImportRun.OfAsync(Item($$""" "id":{"S":"a"},"ttl":{"{{type}}":"{{seconds * unitsPerSecond}}"} """), WithTtl);

        Assert.Equal(expires ? seconds : null, Assert.Single(run.Entries).Values[0].ExpiresAt?.ToUnixTimeSeconds());
        Assert.Equal(expires ? 1 : 2, run.Check.Notes.Count);
    }

    [Theory]
    [InlineData(""" "ttl":{"N":"0"} """)]
    [InlineData(""" "ttl":{"N":"-1"} """)]
    [InlineData(""" "ttl":{"N":"3600"} """)]
    [InlineData(""" "ttl":{"N":"9999999999"} """)]
    [InlineData(""" "ttl":{"N":"9.9E+125"} """)]
    [InlineData(""" "ttl":{"S":"never"} """)]
    [InlineData(""" "ttl":{"BOOL":false} """)]
    [InlineData(""" "ttl":{"NULL":true} """)]
    [InlineData(""" "ttl":{"NS":["1896091200"]} """)]
    [InlineData(""" "TTL":{"N":"1896091200"} """)]
    public async Task Item_whose_TTL_never_applies_is_imported_without_an_expiry(string attribute)
    {
        var file = Item($$""" "id":{"S":"a"},{{attribute}} """) + Item(""" "id":{"S":"b"},"ttl":{"N":"1896091200.5"} """);

        var run = await ImportRun.OfAsync(file, WithTtl);

        Assert.Equal([null, 1896091200500], run.Entries.Select(entry => entry.Values[0].ExpiresAt?.ToUnixTimeMilliseconds()));
    }

    [Theory]
    [InlineData("N", "1.5", "1.5")]
    [InlineData("N", "-0.250", "-0.25")]
    [InlineData("N", "100", "100")]
    [InlineData("N", "100.0", "100")]
    [InlineData("N", "1E+2", "100")]
    [InlineData("N", "12.5e-3", "0.0125")]
    [InlineData("N", "-0", "0")]
    [InlineData("N", "1234567890123456789012345678.9012345678", "1234567890123456789012345678.9012345678")]
    [InlineData("B", "/wA=", "/wA=")]
    [InlineData("S", " ", " ")]
    public async Task Every_key_that_DynamoDB_allows_is_imported(string type, string stored, string key)
    {
        var run = await ImportRun.OfAsync(Item($$""" "id":{"{{type}}":"{{stored}}"} """), ImportRun.ById);

        Assert.Equal(key, Assert.Single(run.Entries).Key);
    }

    [Theory]
    [InlineData("item")]
    [InlineData("Item")]
    public async Task Key_attribute_may_be_named_like_the_wrapper(string name)
    {
        var run = await ImportRun.OfAsync(Item($$""" "{{name}}":{"S":"a"} """), new() { KeyField = name });

        Assert.Equal("a", Assert.Single(run.Entries).Key);
    }

    [Fact]
    public async Task Parts_that_contain_the_separator_can_be_joined_as_the_problem_advises()
    {
        var file = Item(""" "pk":{"S":"a/b"},"sk":{"S":"c"} """) + Item(""" "pk":{"S":"a"},"sk":{"S":"b/c"} """);
        var advised = (await ImportRun.FirstErrorAsync(file, new() { KeyField = "pk,sk" })).Split('\'')[^2];

        var run = await ImportRun.OfAsync(file, new() { KeyField = advised });

        Assert.Equal(["a/b|c", "a|b/c"], run.Entries.Select(entry => entry.Key));
    }

    private static string Item(string attributes) => "{\"Item\":{" + attributes + "}}\n";
}
