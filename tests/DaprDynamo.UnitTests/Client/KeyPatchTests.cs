using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class KeyPatchTests
{
    [Theory]
    [InlineData("0.5")]
    [InlineData("9223372036854775808")]
    public void Number_that_is_no_long_is_not_rounded(string number) =>
        Assert.Throws<OverflowException>(() => new PatchResult { Incremented = [number] }.GetInt64());

    [Theory]
    [InlineData("1.00000000000000000000000000000001")]
    [InlineData("0.00000000000000000000000000000001")]
    [InlineData("79228162514264337593543950336")]
    public void Number_that_is_no_decimal_is_not_rounded(string number) =>
        Assert.Throws<OverflowException>(() => new PatchResult { Incremented = [number] }.GetDecimal());

    [Fact]
    public void Rejected_patch_has_no_number_and_no_value()
    {
        var rejected = new PatchResult { Reason = PatchResult.NotFoundReason };

        Assert.Throws<InvalidOperationException>(() => rejected.GetInt64());
        Assert.False(rejected.TryGetValue<int>(out _));
    }

    [Theory]
    [InlineData("")]
    [InlineData("""[]},{"delete":"other" """)]
    public void Text_that_is_not_one_JSON_value_is_rejected(string text)
    {
        Assert.Throws<ArgumentException>(() => KeyPatch.FromJsonPatch(text));
        Assert.Throws<ArgumentException>(() => KeyPatch.FromMergePatch(text));
    }

    [Fact]
    public void Operation_or_option_that_would_be_ignored_is_rejected()
    {
        Assert.Throws<InvalidOperationException>(() => KeyPatch.FromJsonPatch("[]").Remove("/a"));
        Assert.Throws<ArgumentException>(() => new KeyTransaction().Increment("a", options: new() { IdempotencyKey = "1" }));
    }

    [Fact]
    public void Mock_inspects_an_increment_of_a_transaction_and_sets_its_result()
    {
        var transaction = new KeyTransaction();
        var taken = transaction.Increment("stock", -2, min: 0);

        transaction.SetResults(read: null, _ => new PatchResult { Incremented = ["3"] });

        var patch = Assert.IsType<KeyPatch>(Assert.Single(transaction.Operations).Value);
        Assert.Equal("""[{"op":"increment","path":"","value":-2,"min":0}]""", patch.ToJson());
        Assert.Equal(3, taken.Result.GetInt64());
    }
}
