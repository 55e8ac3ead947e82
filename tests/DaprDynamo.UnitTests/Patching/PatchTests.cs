using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Patching;

public class PatchTests
{
    [Theory]
    [InlineData("0.1", "0.2", "0.3")]
    [InlineData("0.50", "0.5", "1")]
    [InlineData("-1E+2", "25e-3", "-99.975")]
    [InlineData("-0.0", "0e99999999999", "0")]
    [InlineData("9007199254740992", "1", "9007199254740993")]
    [InlineData("1e37", "1", "10000000000000000000000000000000000001")]
    [InlineData("0", "-1e-38", "-0.00000000000000000000000000000000000001")]
    [InlineData("9e37", "1e37", "TooManyDigits at 1")]
    [InlineData("1e38", "0", "TooManyDigits at 1")]
    [InlineData("1e-99999999999", "1", "TooManyDigits at 1")]
    [InlineData("null", "1", "WrongType at 1")]
    [InlineData("\"1\"", "1", "WrongType at 1")]
    public void Increment_is_exact_or_fails(string value, string amount, string expected) =>
        Assert.Equal(expected, Apply(value, $$"""[{"op":"increment","path":"","value":{{amount}}}]"""));

    [Theory]
    [InlineData("", """{"op":"increment","path":"/n","value":1,"min":1,"max":1}""", """{"n":1}""")]
    [InlineData("", """{"op":"add","path":"/-","value":1}""", "[1]")]
    [InlineData("", """{"op":"increment","path":"/a/n","value":1}""", "MissingPath at 1")]
    [InlineData("", """{"op":"test","path":"","value":null}""", "MissingPath at 1")]
    [InlineData("", "", "MissingPath at 0")]
    [InlineData("""{"\u0061":1,"z":1.0E1,"z":"\/é"}""", """{"op":"add","path":"/a","value":2}""", """{"\u0061":2,"z":1.0E1,"z":"\/é"}""")]
    [InlineData("{}", """{"op":"add","path":"/é\"~1~01","value":1.50}""", """{"é\"/~1":1.50}""")]
    [InlineData("""{"a":1,"a":2}""", """{"op":"remove","path":"/a"}""", "DuplicateMember at 1")]
    [InlineData("""{"a":{"n":1}}""", """{"op":"increment","path":"/a/N","value":1}""", "DuplicateMember at 1")]
    [InlineData("""{"n":1,"N":1}""", """{"op":"increment","path":"/N","value":1}""", """{"n":1,"N":2}""")]
    [InlineData("""{"n":1}""", """{"op":"remove","path":"/n"},{"op":"increment","path":"/N","value":1}""", """{"N":1}""")]
    [InlineData("[1,2]", """{"op":"remove","path":"/01"}""", "MissingPath at 1")]
    [InlineData("""{"a":10,"b":"A"}""", """{"op":"test","path":"","value":{"b":"\u0041","a":1.0e1}}""", """{"a":10,"b":"A"}""")]
    [InlineData("1", """{"op":"test","path":"","value":1.000000000000000000000000000000000000000001}""", "TestFailed at 1")]
    [InlineData("1", """{"op":"test","path":"","value":1e99999999999}""", "TooManyDigits at 1")]
    public void Operation_has_exactly_this_result(string value, string operation, string expected) =>
        Assert.Equal(expected, Apply(value, $"[{operation}]"));

    [Theory]
    [InlineData("1", 1)]
    [InlineData("""{"op":"add","path":"a","value":1}""", 1)]
    [InlineData("""{"op":"add","path":"/a"}""", 1)]
    [InlineData("""{"op":"add","op":"remove","path":"/a","value":1}""", 1)]
    [InlineData("""{"op":"remove","path":""}""", 1)]
    [InlineData("""{"op":"move","from":"/a","path":"/a/b"}""", 1)]
    [InlineData("""{"op":"increment","path":"","value":1,"minimum":0}""", 1)]
    [InlineData("""{"op":"increment","path":"","value":1,"min":null}""", 1)]
    [InlineData("""{"op":"increment","path":"","value":1,"min":2,"max":1}""", 1)]
    [InlineData("""{"op":"increment","path":"","value":1e38}""", 1)]
    [InlineData("""{"op":"increment","path":"","value":1}""", Patch.MaxIncrements + 1)]
    [InlineData("""{"op":"remove","path":"/0"}""", Patch.MaxOperations + 1)]
    public void Malformed_patch_is_rejected(string operation, int count) =>
        Assert.Throws<InvalidDataException>(() => Apply("1", Repeat(operation, count)));

    [Fact]
    public void Repeated_copy_is_refused_before_it_multiplies_memory()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal("TooLarge at 19", Apply("[1]", Repeat("""{"op":"copy","from":"","path":"/-"}""", 100)));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * KeyApi.MaxValueSizeBytes);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Large_value_takes_many_small_changes_but_not_many_large_ones()
    {
        var value = $$"""{"a":{{Repeat("0", 500_000)}}}""";
        const string Moves = """{"op":"move","from":"/a","path":"/b"},{"op":"move","from":"/b","path":"/a"}""";

        Assert.Equal(value.Length + 2_000, Apply(value, Repeat("""{"op":"add","path":"/a/-","value":1}""", 1_000)).Length);
        Assert.StartsWith("TooMuchWork", Apply(value, Repeat(Moves, 500)), StringComparison.Ordinal);
        Assert.Equal("TooLarge at 0", Apply(value, $$"""{"b":{{Repeat("0", 50_000)}}}""", PatchFormat.MergePatch));
    }

    [Theory]
    [InlineData("""{"op":"remove","path":"/0"}""")]
    [InlineData("""{"op":"add","path":"/0","value":1}""")]
    [Trait("Tier", "CI")]
    public void Changes_at_the_start_of_a_long_list_count_their_shifts_but_stay_cheap(string operation)
    {
        var list = Encoding.UTF8.GetBytes(Repeat("0", 500_000));
        var appending = WorkOf("""{"op":"add","path":"/-","value":1}""");

        Assert.InRange(WorkOf(operation), appending + 1, appending * 1.02);

        long WorkOf(string repeated)
        {
            var budget = new PatchBudget(list.Length);
            var patch = Patch.Parse(PatchFormat.JsonPatch, Encoding.UTF8.GetBytes(Repeat(repeated, Patch.MaxOperations)));
            Assert.False(patch.ApplyTo(list, budget).Outcome.IsFailure);
            return budget.SpentBytes;
        }
    }

    [Theory]
    [InlineData(0, 3_000)]
    [InlineData(1_024, 3_000)]
    [InlineData(2_000, 2)]
    public void Insertions_and_removals_anywhere_keep_the_order_of_a_long_list(int count, int maxIndex)
    {
        var random = new Random(count);
        var expected = Enumerable.Range(0, count).ToList();
        var value = $"[{string.Join(',', expected)}]";
        List<string> operations = [];
        for (var number = -1; operations.Count < Patch.MaxOperations; number--)
        {
            var index = random.Next(Math.Min(expected.Count, maxIndex) + 1);
            if (index < expected.Count && random.Next(5) > 0)
            {
                operations.Add($$"""{"op":"remove","path":"/{{index}}"}""");
                expected.RemoveAt(index);
                continue;
            }

            operations.Add($$"""{"op":"add","path":"/{{index}}","value":{{number}}}""");
            expected.Insert(index, number);
        }

        Assert.Equal($"[{string.Join(',', expected)}]", Apply(value, $"[{string.Join(',', operations)}]"));
    }

    [Fact]
    public void Patches_of_one_key_parse_their_list_once()
    {
        var key = Key.FromText("list");
        var put = new TransactionOperation(key, TransactionVerb.Put, Condition.None)
        {
            Value = Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Range(0, 10_000))}]"),
        };
        var json = """[{"op":"increment","path":"/0","value":1}]"""u8.ToArray();
        var increment = put with { Verb = TransactionVerb.Patch, Value = json, Patch = Patch.Parse(PatchFormat.JsonPatch, json) };

        var effect = KeyEffect.Of(
            [put, .. Enumerable.Repeat(increment, 50), put, increment], DottedVersionVectorSet.Empty, new(new("a", 1, 1), 1), false);

        Assert.Equal(PatchOutcome.Of(Enumerable.Range(1, 50).Append(1).Select(static number => $"{number}")), effect.Patch);
    }

    [Theory]
    [InlineData("data:image/png;base64,", KeyApi.MaxValueSizeBytes, 900, true)]
    [InlineData("data:image/png;base64,", KeyApi.MaxValueSizeBytes + 1, 1, false)]
    [InlineData("data:image/png;base64,", 900_000, 980, true)]
    [InlineData("data:image/png;base64,", 900_000, 981, false)]
    [InlineData("data:image/png;base64,*", 900_000, 1, false)]
    [InlineData("data:image/png,", 900_000, 1, false)]
    [InlineData("blob:image/png;base64,", 900_000, 1, false)]
    public void Result_with_a_data_URL_has_the_limit_of_a_put(string header, int dataSizeBytes, int nameLength, bool isLegal)
    {
        var image = $"\"image\":\"{header}{Convert.ToBase64String(new byte[dataSizeBytes])}\"";
        var name = $"\"name\":\"{new string('b', nameLength)}\"";
        var patched = $"{{{name},{image}}}";

        var result = Apply($"{{\"name\":\"a\",{image}}}", $"{{{name}}}", PatchFormat.MergePatch);

        Assert.Equal(isLegal, ValueSize.IsWithinLimit(Encoding.UTF8.GetBytes(patched)));
        Assert.Equal(isLegal ? patched : "TooLarge at 0", result);
    }

    [Fact]
    public void Result_may_reach_the_depth_limit_but_not_exceed_it()
    {
        var nested = new string('[', Patch.MaxValueDepth - 1) + new string(']', Patch.MaxValueDepth - 1);

        Assert.Equal("TooDeep at 2", Apply(nested, Repeat("""{"op":"copy","from":"","path":"/0"}""", 2)));
    }

    [Fact]
    public void Published_limits_are_those_of_the_engine() => Assert.Equal(
        (PatchApi.MaxOperations, PatchApi.MaxIncrements, PatchApi.MaxDigits, KeyApi.MaxValueDepth),
        (Patch.MaxOperations, Patch.MaxIncrements, Patch.MaxDigits, Patch.MaxValueDepth));

    [Fact]
    public void Receipt_of_a_patch_keeps_its_stored_format()
    {
        const string Stored = "0100000000000000" + "02000000" + "83" + "040503372C38" + "06";
        var receipt = new Receipt(RequestId: 1, Write: null)
        {
            RequestFingerprint = 2,
            Patch = new(PatchFailure.BelowMin, OperationNumber: 5, "7,8"),
            RejectedOperationNumber = 6,
        };

        Assert.Equal(Stored, Convert.ToHexString(ReceiptCodec.Encode(receipt)));
        Assert.Equal(receipt, ReceiptCodec.Decode(Convert.FromHexString(Stored)));
    }

    /// <returns>The new value, or the failure with the number of its operation.</returns>
    internal static string Apply(string value, string json, PatchFormat format = PatchFormat.JsonPatch)
    {
        var patch = Patch.Parse(format, Encoding.UTF8.GetBytes(json)) with { MayCreate = true };
        var (outcome, result) = patch.ApplyTo(Encoding.UTF8.GetBytes(value), new(value.Length + json.Length));
        return outcome.IsFailure ? $"{outcome.Failure} at {outcome.OperationNumber}" : Encoding.UTF8.GetString(result.Span);
    }

    private static string Repeat(string item, int count) => $"[{string.Join(',', Enumerable.Repeat(item, count))}]";
}
