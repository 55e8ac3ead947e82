using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Workflows;
using Xunit;

namespace DaprDynamo.UnitTests.DaprState;

public sealed class DaprKeyTests
{
    private const string Holder = "\"web-1/4711/0123456789abcdef0123456789abcdef\"";
    private const string WorkflowPrefix = "shop||dapr.internal.default.shop.workflow||a||";

    [Fact]
    public void Workflow_key_is_parsed_whatever_its_ID_contains()
    {
        var random = new Random(TestSeed.Value);
        string[] parts = ["|", "||", "/", "<b>", "a", "metadata", ".workflow", "😀"];
        for (var run = 0; run < 2000; run++)
        {
            var id = new WorkflowId(new("shop", "a.b"), string.Concat(random.GetItems(parts, random.Next(1, 6))));
            Assert.Equal(new WorkflowKey(id, "history-000001"), DaprKey.Parse(id.KeyPrefix + WorkflowKey.HistoryName(1)));
            Assert.Equal(id, WorkflowKey.InstanceOfMetadata(id.MetadataKey));
        }
    }

    [Theory]
    [InlineData("shop||cart", "1", false, null)]
    [InlineData("a||b||c", "1", false, null)]
    [InlineData("shop||Sales||milk||total", "2", false, KeyOwner.Actor)]
    [InlineData("shop||dapr.internal.workflow||a||b", "2", false, KeyOwner.Actor)]
    [InlineData(WorkflowPrefix + "metadata", "2", false, KeyOwner.Workflow)]
    [InlineData("nightly", Holder, true, KeyOwner.Lock)]
    [InlineData("nightly", Holder, false, null)]
    [InlineData("locks/report", "\"worker-7\"", true, KeyOwner.Lock)]
    [InlineData("locks/front-door", "{}", true, null)]
    [InlineData("blocks/7", "\"text\"", true, null)]
    public void Owner_follows_from_the_key_and_for_a_lock_from_its_value(string key, string json, bool expires, KeyOwner? owner) =>
        Assert.Equal(owner, KeyOwners.Of(key, Encoding.UTF8.GetBytes(json), expires));

    [Theory]
    [InlineData("""{"a": 1.50, "b": [ ]}""", """{"a":1.50,"b":[]}""")]
    [InlineData("""{"a":1}""", """{"a":1}""")]
    [InlineData("plain é", "\"plain é\"")]
    [InlineData("", "\"\"")]
    [InlineData("\u0001", "\"data:application/vnd.daprdynamo.state;base64,AQ==\"")]
    public void Decoding_reveals_JSON_and_text_and_leaves_other_bytes(string written, string decoded) =>
        Assert.Equal(decoded, StateDecoder.Decode("shop||a", StateValue.Encode(Encoding.UTF8.GetBytes(written))).ToString());

    [Fact]
    public void Decoding_reveals_an_event_only_under_a_workflow_key()
    {
        var stored = TestWorkflow.ToStored(TestWorkflow.Schedule(7, "Pay"));
        Assert.Equal("""{"eventId":7,"taskScheduled":{"name":"Pay"}}""", $"{StateDecoder.Decode(WorkflowPrefix + "inbox-000000", stored)}");
        Assert.Equal(stored, StateDecoder.Decode("shop||a", stored));
    }

    [Fact]
    public void Envelope_with_invalid_base64_stays_as_it_is()
    {
        var stored = new RawJson("\"data:application/vnd.daprdynamo.state;base64,?\""u8.ToArray());
        Assert.Equal(stored, StateDecoder.Decode("shop||a", stored));
    }
}
