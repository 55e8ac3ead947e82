using System.Text.RegularExpressions;
using Bunit;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed partial class BrowserInputTests : PortalTestContext
{
    private readonly List<string> _reported = [];

    private IEnumerable<string> Replacements =>
        JSInterop.Invocations["daprDynamoInputs.replaceText"].Select(call => $"{call.Arguments[1]} -> {call.Arguments[2]}");

    [Fact]
    public void Typed_text_is_not_overwritten_when_the_server_sends_back_earlier_keystrokes()
    {
        var input = RenderInput("");
        string[] typed = ["a", "ab", "a", "", "c"];

        Array.ForEach(typed, text => input.Change("input", text));
        Array.ForEach(typed, text => SetValue(input, text));

        Assert.Equal(typed, _reported);
        Assert.Empty(Replacements);
        Assert.Equal("", input.Find("input").GetAttribute("value"));
    }

    [Fact]
    public void Value_changed_by_the_server_replaces_the_text_that_the_browser_last_sent()
    {
        var input = RenderInput("");
        input.Change("input", "a");
        SetValue(input, "a");

        SetValue(input, "");
        input.Change("input", "");

        Assert.Equal(["a -> "], Replacements);
        Assert.Equal(["a"], _reported);
    }

    [Fact]
    public void Typed_text_is_not_overwritten_when_the_server_sends_it_back_normalized()
    {
        var input = RenderInput("", text => text.TrimEnd('0'));

        input.Change("input", "1.50");
        SetValue(input, "1.5");

        Assert.Empty(Replacements);
    }

    [Fact]
    public void Input_forgets_the_oldest_values_awaiting_a_server_echo_when_over_its_limit()
    {
        var echoes = new EchoFilter<int>(0);
        for (var value = 1; value <= EchoFilter<int>.MaxValuesAwaitingEcho + 2; value++)
        {
            echoes.RecordSentValue(value);
        }

        Assert.False(echoes.RecordAndCheckIfExternalChange(3));
        Assert.True(echoes.RecordAndCheckIfExternalChange(1));
    }

    [Fact]
    public void No_Razor_component_binds_a_text_input_directly_to_server_state()
    {
        var folder = Path.Combine(Programs.RepositoryRoot, "src", "DaprDynamo.Portal", "Components");
        var components = Directory.GetFiles(folder, "*.razor", SearchOption.AllDirectories);

        Assert.NotEmpty(components);
        Assert.DoesNotContain(components, path => BoundInput().IsMatch(File.ReadAllText(path)));
    }

    private static void SetValue(IRenderedComponent<BrowserInput> input, string value) =>
        input.Render(parameters => parameters.Add(it => it.Value, value));

    // A checkbox may be bound, because it has no typed text that a late render could overwrite.
    [GeneratedRegex(@"<(Mud(TextField|NumericField|Autocomplete|Slider|Input)|Input(Text|TextArea|Number|Date))\s"
        + @"|<(input(?! type=""checkbox"")|textarea)\s[^<]*@bind")]
    private static partial Regex BoundInput();

    private IRenderedComponent<BrowserInput> RenderInput(string value, Func<string, string>? normalize = null) =>
        Render<BrowserInput>(parameters => parameters
            .Add(it => it.Value, value)
            .Add(it => it.Normalize, normalize)
            .Add(it => it.ValueChanged, (string text) => _reported.Add(text)));
}
