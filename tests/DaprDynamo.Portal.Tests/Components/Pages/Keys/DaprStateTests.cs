using System.Text;
using Bunit;
using DaprDynamo.Portal.Components.Pages.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>The key pane with values and keys as the Dapr state store writes them.</summary>
public sealed class DaprStateTests : KeyPaneTestContext
{
    private const string EnvelopeType = "application/vnd.daprdynamo.state";

    [Fact]
    public void JSON_with_spaces_is_shown_and_edited_as_JSON()
    {
        Values = DataUrlOf("""{"items": ["tea"], "total": 1.50}""");

        var pane = RenderPane();

        Assert.Empty(pane.FindAll(".binary"));
        Assert.Equal(["\"items\"", "\"total\""], pane.FindAll(".json-name").Select(name => name.TextContent));
        pane.Press("Edit");
        pane.Change("textarea", pane.Find("textarea").GetAttribute("value")!.Replace("tea", "milk", StringComparison.Ordinal));
        pane.Press("Review and save");
        pane.Press("Save");
        pane.WaitForAssertion(() => Assert.Equal("""PUT "t1" {"value":{"items":["milk"],"total":1.50}}""", LastWrite));
    }

    [Theory]
    [InlineData("plain text", EnvelopeType)]
    [InlineData("", EnvelopeType)]
    [InlineData("""{"a": 1} {"a": 2}""", EnvelopeType)]
    [InlineData($"\"data:{EnvelopeType};base64,IDE=\"", EnvelopeType)]
    [InlineData("""{"a": 1}""", "application/json")]
    public void Data_URL_that_plain_JSON_cannot_replace_stays_binary(string contents, string mediaType)
    {
        Values = DataUrlOf(contents, mediaType);

        var pane = RenderPane();

        Assert.Single(pane.FindAll(".binary"));
        pane.Press("Edit");
        Assert.Equal(Values, pane.Find("textarea").GetAttribute("value"));
    }

    [Fact]
    public void Siblings_with_spaces_are_compared_field_by_field()
    {
        Values = $"{DataUrlOf("""{"a": 1, "b": 1}""")},{DataUrlOf("""{"a": 1, "b": 2}""")}";

        Assert.Equal(["b"], RenderPane().FindAll("legend").Select(field => field.TextContent));
    }

    [Theory]
    [InlineData("cart||bob", "/v1.0/state/statestore/bob'")]
    [InlineData("cart||it's/a key", """{"keys": ["it\u0027s/a key"]}""")]
    [InlineData("cart||SalesActor||milk||count", "/v1.0/actors/SalesActor/milk/state/count'")]
    [InlineData("cart||dapr.internal.default.cart.workflow||order-7||metadata", "/v1.0/workflows/dapr/order-7'")]
    public void Code_for_a_Dapr_key_uses_the_API_of_Dapr(string key, string expected)
    {
        var code = Render<KeyCode>(parameters => parameters.Add(it => it.Key, key)).Find("pre").TextContent;

        Assert.Contains(expected, code, StringComparison.Ordinal);
        Assert.DoesNotContain("PUT", code, StringComparison.Ordinal);
    }

    private static string DataUrlOf(string contents, string mediaType = EnvelopeType) =>
        $"\"data:{mediaType};base64,{Convert.ToBase64String(Encoding.UTF8.GetBytes(contents))}\"";
}
