using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed partial class TypedPatchTests
{
    private static readonly JsonSerializerOptions SnakeCase =
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, DictionaryKeyPolicy = JsonNamingPolicy.SnakeCaseUpper };

    private enum State
    {
        Open,
        Closed,
    }

    public static TheoryData<bool> UsesContext => [false, true];

    [Theory]
    [MemberData(nameof(UsesContext))]
    public void Paths_have_the_stored_names(bool usesContext)
    {
        var json = OptionsOf(usesContext);

        Assert.Equal("", PathOf(x => x, json));
        Assert.Equal("/unreadCount", PathOf(x => x.UnreadCount, json));
        Assert.Equal("/a~1b~0", PathOf(x => x.Renamed, json));
        Assert.Equal("/notes/2/to", PathOf(x => x.Notes[2].To, json));
        Assert.Equal("/sizes/1/width", PathOf(x => x.Sizes[1]!.Value.Width, json));
        Assert.Equal("/byName/Ann~1Bo", PathOf(x => x.ByName["Ann/Bo"], json));
        Assert.Equal("/byState/Closed", PathOf(x => x.ByState[State.Closed], json));
    }

    [Fact]
    public void Paths_follow_the_naming_policies_of_the_options_that_send_them()
    {
        Assert.Equal("/by_name/ANN_BO", PathOf(x => x.ByName["AnnBo"], SnakeCase));
        Assert.Equal("/UnreadCount", PathOf(x => x.UnreadCount, InboxJson.Default.Options));
        Assert.Contains("/item2", new KeyPatch<(int, int Total)>().Increment(x => x.Total).ToJson(), StringComparison.Ordinal);
    }

    [Fact]
    public void Index_is_evaluated_when_the_operation_is_added()
    {
        var patch = new KeyPatch<Inbox>();
        for (var i = 0; i < 2; i++)
        {
            patch.Remove(x => x.Notes[i + 1]);
        }

        Assert.Equal("""[{"op":"remove","path":"/notes/1"},{"op":"remove","path":"/notes/2"}]""", patch.ToJson());
    }

    [Theory]
    [MemberData(nameof(UsesContext))]
    public void Values_are_written_as_their_member_stores_them(bool usesContext)
    {
        var patch = new KeyPatch<Inbox>()
            .Replace(x => x.State, State.Closed)
            .Add(x => x.Previous, State.Open)
            .Test(x => x.Id, 7)
            .Append(x => x.Ids, 8)
            .Append(x => x.Notes, new Mention("ann", "hi"))
            .Append(x => x.Tags, "new");

        using var operations = JsonDocument.Parse(patch.ToJson(OptionsOf(usesContext)));

        Assert.Equal(
            ["\"Closed\"", "\"Open\"", "\"7\"", "\"8\"", """{"$type":"mention","text":"hi","to":"ann"}""", "\"new\""],
            operations.RootElement.EnumerateArray().Select(operation => operation.GetProperty("value").GetRawText()));
    }

    [Fact]
    public void Operations_equal_those_with_text_paths()
    {
        var typed = new KeyPatch<Inbox>().Increment(x => x.UnreadCount, -1, min: 0, max: 9).Append(x => x.Tags, "new")
            .Move(x => x.Notes[0], x => x.Notes[1]).Copy(x => x.UnreadCount, x => x.ByName["Ann"]);
        var untyped = new KeyPatch().Increment("/unreadCount", -1, min: 0, max: 9).Add("/tags/-", "new")
            .Move("/notes/0", "/notes/1").Copy("/unreadCount", "/byName/Ann");

        Assert.Equal(untyped.ToJson(), typed.ToJson());
    }

    [Fact]
    public void Expression_that_is_no_path_is_rejected()
    {
        var other = new Inbox();

        Assert.Throws<ArgumentException>("path", () => new KeyPatch<Inbox>().Increment(x => x.UnreadCount + 1));
        Assert.Throws<ArgumentException>("path", () => new KeyPatch<Inbox>().Remove(x => x.Notes.Last()));
        Assert.Throws<ArgumentException>("path", () => new KeyPatch<Inbox>().Remove(x => x.Notes[x.UnreadCount]));
        Assert.Throws<ArgumentException>("path", () => new KeyPatch<Inbox>().Remove(_ => other.UnreadCount));
        Assert.Throws<ArgumentException>("path", () => new KeyPatch<Inbox>().Remove(x => ((Mention)x.Notes[0]).Text));
    }

    [Theory]
    [MemberData(nameof(UsesContext))]
    public void Path_that_is_not_stored_and_value_of_a_wider_type_are_rejected(bool usesContext)
    {
        var json = OptionsOf(usesContext);

        Assert.Throws<NotSupportedException>(() => PathOf(x => x.Ignored, json));
        Assert.Throws<NotSupportedException>(() => PathOf(x => x.Notes.Count, json));
        Assert.Throws<NotSupportedException>(() => PathOf(x => x.Notes[0].To.Length, json));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Append(x => x.Notes[0].To, 'a').ToJson(json));
        Assert.Throws<ArgumentException>(() => new KeyPatch<Inbox>().Replace(x => x.UnreadCount, 2.5).ToJson(json));
    }

    [Fact]
    public void Text_path_adds_a_discriminator_only_to_the_whole_value()
    {
        Assert.All(ValuesAt("/note"), value => Assert.Equal("""{"text":"hi","to":"ann"}""", value));
        Assert.All(ValuesAt(""), value => Assert.Equal("""{"$type":"mention","text":"hi","to":"ann"}""", value));

        static IEnumerable<string> ValuesAt(string path)
        {
            var note = new Mention("ann", "hi");
            return JsonElement.Parse(new KeyPatch().Add(path, note).Replace(path, note).Test(path, note).ToJson())
                .EnumerateArray().Select(operation => operation.GetProperty("value").GetRawText());
        }
    }

    [Fact]
    public void Fractional_increment_of_an_integer_is_rejected()
    {
        Assert.Throws<ArgumentException>("amount", () => new KeyPatch<Inbox>().Increment(x => x.UnreadCount, 0.5m).ToJson());
        Assert.Throws<ArgumentException>("amount", () => new KeyPatch<Inbox>().Increment(x => x.ByName["Ann"], -1.5m).ToJson());
        Assert.Throws<ArgumentException>("amount", () => new KeyPatch<long?>().Increment(x => x, 0.5m).ToJson());
        Assert.Contains("0.5", new KeyPatch<double>().Increment(x => x, 0.5m).ToJson(), StringComparison.Ordinal);
    }

    [Fact]
    public void Whole_increment_of_an_integer_is_sent_without_decimal_places() => Assert.Equal(
        new KeyPatch().Increment("/unreadCount", 2, max: 9).ToJson(),
        new KeyPatch<Inbox>().Increment(x => x.UnreadCount, 2.0m, max: 9).ToJson());

    [Fact]
    public void Increment_of_an_integer_is_bounded_by_its_range()
    {
        Assert.Equal(new KeyPatch().Increment("", max: int.MaxValue).ToJson(), new KeyPatch<int?>().Increment(x => x).ToJson());
        Assert.Equal(new KeyPatch().Increment("", -1, min: 0).ToJson(), new KeyPatch<uint>().Increment(x => x, -1, min: -5).ToJson());
        Assert.Equal(new KeyPatch().Increment("").ToJson(), new KeyPatch<double>().Increment(x => x).ToJson());
    }

    [Fact]
    public void Patch_does_not_create_a_value_that_needs_a_discriminator()
    {
        var ofDerived = new KeyPatch<Mention>().Add(x => x.Text, "hi");

        Assert.Throws<NotSupportedException>(() => Request(ofDerived, creates: true));
        Assert.Throws<NotSupportedException>(() => Request(new KeyPatch<Note>().Add(x => x.To, "ann"), creates: true));
        Assert.False(Request(ofDerived, creates: false).CreatesIfMissing);
        Assert.True(Request(new KeyPatch<Inbox>().Increment(x => x.UnreadCount), creates: true).CreatesIfMissing);
    }

    [Fact]
    public void Patch_does_not_create_a_value_without_its_required_members()
    {
        var view = new KeyPatch<Page>().Increment(x => x.Views);

        Assert.Throws<NotSupportedException>(() => Request(view, creates: true));
        Assert.False(Request(view, creates: false).CreatesIfMissing);
        Assert.True(Request(view.Add(x => x.Title, "Home"), creates: true).CreatesIfMissing);
        Assert.True(Request(new KeyPatch<Page>().Add(x => x, new() { Title = "Home" }), creates: true).CreatesIfMissing);
    }

    [Fact]
    public void Increment_stays_within_a_decimal_and_needs_a_nullable_member_to_exist()
    {
        Assert.Equal(
            new KeyPatch().Increment("/price", 0.5m, max: decimal.MaxValue).ToJson(),
            new KeyPatch<Offer>().Increment(x => x.Price, 0.5m).ToJson());
        Assert.Equal(
            new KeyPatch().Move("/left", "/left").Increment("/left", max: int.MaxValue).ToJson(),
            new KeyPatch<Offer>().Increment(x => x.Left).ToJson());
    }

    [Fact]
    public void Copy_and_move_between_members_of_different_types_are_rejected()
    {
        Assert.Throws<ArgumentException>(() => new KeyPatch<Page>().Copy(x => x.SizeBytes, x => x.Views).ToJson());
        Assert.Throws<ArgumentException>(() => new KeyPatch<Page>().Move(x => x.PeakViews, x => x.Views).ToJson());
        Assert.Equal(
            new KeyPatch().Copy("/views", "/peakViews").ToJson(), new KeyPatch<Page>().Copy(x => x.Views, x => x.PeakViews).ToJson());
    }

    [Theory]
    [MemberData(nameof(UsesContext))]
    public void Path_to_a_member_that_is_not_read_back_is_rejected(bool usesContext)
    {
        var json = OptionsOf(usesContext);
        var allowed = new KeyPatch<Inbox>()
            .Append(x => x.Populated, 1).Replace(x => x.Notes[0].To, "bo").Increment(x => x.Sizes[0]!.Value.Width);

        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Increment(x => x.Total).ToJson(json));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Replace(x => x.Total, 1).ToJson(json));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Copy(x => x.UnreadCount, x => x.Total).ToJson(json));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Replace(x => x.Largest.Width, 1).ToJson(json));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Test(x => x.Total, 1).ToJson(json));
        Assert.Equal(3, JsonElement.Parse(allowed.ToJson(json)).GetArrayLength());
    }

    [Fact]
    public void Member_is_removed_only_if_it_is_then_read_as_empty()
    {
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Page>().Remove(x => x.Title).ToJson());
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Page>().Remove(x => x.Credits).ToJson());
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Page>().Move(x => x.Credits, x => x.Views).ToJson());
        Assert.Equal(new KeyPatch().Remove("/peakViews").ToJson(), new KeyPatch<Page>().Remove(x => x.PeakViews).ToJson());
    }

    [Fact]
    public void Patch_whose_stored_form_would_give_another_effect_is_rejected()
    {
        var preserving = new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve };

        Assert.Throws<NotSupportedException>(() => new KeyPatch<Page>().Replace(x => x.Views, 1).ToJson(preserving));
        Assert.Throws<NotSupportedException>(() => new KeyPatch<PagesByViews>().Increment(x => x[1].Views).ToJson());
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Stack<int>>().Append(x => x, 1).ToJson());
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Inbox>().Increment(x => x.Id).ToJson());
        Assert.Throws<NotSupportedException>(() => new KeyPatch<Page>().Increment(x => x.Title).ToJson());
    }

    private static KeyRequest Request(KeyPatch patch, bool creates) =>
        KeyRequest.Patch("key", patch, new() { CreateIfMissing = creates }, ValueJson.For(JsonSerializerOptions.Web));

    // The context is the only resolver, as with native AOT.
    private static JsonSerializerOptions? OptionsOf(bool usesContext) =>
        usesContext ? new(JsonSerializerDefaults.Web) { TypeInfoResolver = InboxJson.Default } : null;

    private static string PathOf(Expression<Func<Inbox, object?>> path, JsonSerializerOptions? json) =>
        new MemberPath(path).Resolve(ValueJson.For(json ?? ApiJson.Options)).Pointer;

    [JsonSerializable(typeof(Inbox))]
    private sealed partial class InboxJson : JsonSerializerContext;

    [JsonDerivedType(typeof(Mention), "mention")]
    private abstract record Note(string To);

    private sealed record Mention(string To, string Text) : Note(To);

    private readonly record struct Size(int Width);

    private sealed class Page
    {
        public required string Title { get; set; }

        public int Views { get; set; }

        public int? PeakViews { get; set; }

        public long SizeBytes { get; set; }

        public int Credits { get; set; } = 100;
    }

    private sealed class PagesByViews : KeyedCollection<int, Page>
    {
        protected override int GetKeyForItem(Page item) => item.Views;
    }

    private sealed class Inbox
    {
        public int UnreadCount { get; set; }

        [JsonPropertyName("a/b~")]
        public int Renamed { get; set; }

        [JsonIgnore]
        public int Ignored { get; set; }

        [JsonConverter(typeof(JsonStringEnumConverter<State>))]
        public State State { get; set; }

        [JsonConverter(typeof(JsonStringEnumConverter<State>))]
        public State? Previous { get; set; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public long Id { get; set; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public long[] Ids { get; set; } = [];

        public List<Note> Notes { get; set; } = [];

        public ImmutableArray<string> Tags { get; set; } = [];

        public Size?[] Sizes { get; set; } = [];

        public Dictionary<string, int> ByName { get; set; } = [];

        public Dictionary<State, int> ByState { get; set; } = [];

        public int Total => Notes.Count;

        public Size Largest => new(Total);

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<int> Populated { get; } = [];
    }

    private sealed record Offer(decimal Price, int? Left);
}
