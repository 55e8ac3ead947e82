using System.Linq.Expressions;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using DaprDynamo.Client.Filters;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Filtering;
using DaprDynamo.TestKit;
using Xunit;
using Predicate = System.Linq.Expressions.Expression<System.Func<DaprDynamo.UnitTests.Filtering.FilterTranslatorTests.Item, bool>>;

namespace DaprDynamo.UnitTests.Filtering;

/// <summary>Compares the filter of a predicate with the predicate itself, on what a client reads from the stored values.</summary>
public sealed class FilterTranslatorTests
{
    private static readonly DateTime Noon = new(2030, 1, 31, 12, 0, 0);
    private static readonly string?[] Texts = [null, "", "a", "A", "' || @ || '", "\"\\\n", "ä😀", "!"];
    private static readonly long[] Ticks = [0, 1, -1, 500_000, 5_000_000, 5_500_000, 5_500_001, 10_000_000];

    private static readonly Guid[] Guids = [Guid.Empty, new("0f8fad5b-d9cb-469f-a165-70867728950e")];

    // Forms that other programs write. Each is stored only in members that can read it.
    private static readonly string[] ForeignValues =
    [
        "1", "2", "1.0", "\"1\"", "\"+02\"", "\"1.1\"", "\"Infinity\"", "\"-Infinity\"", "\"NaN\"", "\"paid\"", "\"OPEN\"",
        "\"2030-01-31\"", "\"2030-01-31T12:00\"", "\"2030-01-31T12:00Z\"", "\"2030-01-31T12:00:00.500Z\"",
    ];

    private readonly Random _random = new(TestSeed.Value);

    internal enum State
    {
        Open,
        Paid,
        Closed,
    }

    [Flags]
    internal enum Days
    {
        None = 0,
        Work = 1,
        Rest = 2,
    }

    [Theory]
    [InlineData(JsonSerializerDefaults.Web, JsonIgnoreCondition.Never, false)]
    [InlineData(JsonSerializerDefaults.Web, JsonIgnoreCondition.WhenWritingNull, true)]
    [InlineData(JsonSerializerDefaults.General, JsonIgnoreCondition.WhenWritingDefault, false)]
    public void Filter_selects_the_same_values_as_its_predicate(JsonSerializerDefaults defaults, JsonIgnoreCondition omitted, bool isSnake)
    {
        var values = ValueJson.For(new(defaults)
        {
            DefaultIgnoreCondition = omitted,
            PropertyNamingPolicy = isSnake ? JsonNamingPolicy.SnakeCaseUpper : JsonNamingPolicy.CamelCase,
        });
        var stored = Enumerable.Range(0, 30).Select(_ => values.Serialize(NextItem())).ToList();
        stored.AddRange(stored.ConvertAll(json => WithForeignForms(json, values)));
        var items = stored.ConvertAll(json => values.Deserialize<Item>("key", json));
        for (var i = 0; i < 600; i++)
        {
            var predicate = NextPredicate(depth: _random.Next(3));
            var (filter, isMatch) = (ValueFilter.Parse(FilterTranslator.Translate(predicate, values)), predicate.Compile());

            var difference = items.Zip(stored).Where(each => isMatch(each.First) != filter.Matches(each.Second.Utf8.Span));
            Assert.Empty(difference.Select(each => $"{predicate} as {filter.Text} on {each.Second}"));
            Assert.False(filter.Matches("\"text\""u8) || filter.Matches("1"u8) || filter.Matches("null"u8) || filter.Matches("[1]"u8));
        }
    }

    [Fact]
    public void Predicate_without_an_exact_filter_is_refused()
    {
        var anyCase = new HashSet<string?>(StringComparer.OrdinalIgnoreCase);
        Predicate[] predicates =
        [
            x => x.Count == x.Optional, x => x.Count + 1 > 2, x => x.Text!.Length > 1, x => x.Text!.StartsWith('a'), x => x.Ratio > 0.1,
            x => (int)x.Price == 1, x => x.Named > State.Open, x => x.Double < double.PositiveInfinity,
            x => x.IsEmpty, x => anyCase.Contains(x.Text), x => x.Tags.Any(tag => tag == x.Text), x => x.Tags.Any(tag => x.IsOn),
            x => x.Days == Days.Work, x => x.Pause == TimeSpan.Zero,
        ];
        var values = ValueJson.For(new(JsonSerializerDefaults.Web));

        Assert.All(predicates, predicate => Assert.Throws<NotSupportedException>(() => FilterTranslator.Translate(predicate, values)));
    }

    [Theory]
    [InlineData("{}", true)]
    [InlineData("""{"inner":{}}""", false)]
    [InlineData("""{"inner":null}""", false)]
    [InlineData("""{"inner":{"size":9}}""", true)]
    public void Member_of_an_omitted_object_has_the_value_that_a_read_gives_it(string json, bool isNine)
    {
        var values = ValueJson.For(new(JsonSerializerDefaults.Web));

        Assert.Equal(isNine, Matches(x => x.Inner.Size == 9));
        Assert.Equal(json == """{"inner":{}}""", Matches(x => x.Inner.Size < 3));
        Assert.Throws<NotSupportedException>(() => Matches(x => x.Sizes.Contains(1)));

        bool Matches(Expression<Func<Initialized, bool>> predicate) =>
            ValueFilter.Parse(FilterTranslator.Translate(predicate, values)).Matches(Encoding.UTF8.GetBytes(json));
    }

    [Theory]
    [InlineData(JsonSerializerDefaults.Web, true)]
    [InlineData(JsonSerializerDefaults.General, false)]
    public void Index_serves_equalities_which_are_lenient_only_if_reads_are(JsonSerializerDefaults defaults, bool isLenient)
    {
        (Predicate Predicate, string Path)[] cases = [(x => x.Text == "b" && !x.IsOn, "@.text"), (x => x.Double == 5, "@.double")];
        Assert.All(cases, each =>
        {
            var filter = ValueFilter.Parse(FilterTranslator.Translate(each.Predicate, ValueJson.For(new(defaults))));

            Assert.Single(filter.RequiredTerms(IndexedPath.Parse(each.Path)));
            Assert.Equal(isLenient, filter.Text.Contains('~', StringComparison.Ordinal));
        });
    }

    private static JsonNode? InUpperCase(JsonNode? value) => value switch
    {
        JsonObject members => new JsonObject(members.DistinctBy(member => member.Key.ToUpperInvariant())
            .Select(member => KeyValuePair.Create(member.Key.ToUpperInvariant(), InUpperCase(member.Value)))),
        JsonArray elements => new JsonArray([.. elements.Select(InUpperCase)]),
        _ => value?.ToString().ToUpperInvariant(),
    };

    private static bool IsUsable(JsonNode value, ValueJson values)
    {
        try
        {
            // The meaning of a time without an offset depends on the reader's time zone.
            var item = value.Deserialize<Item>(values.Options)!;
            return item is { Parts.Count: > 0, ByState.Count: > 0 } && item.ByName.ContainsKey("k") && value.AsObject().All(member =>
                !member.Key.Equals(nameof(Item.Instant), StringComparison.OrdinalIgnoreCase)
                || member.Value?.ToString() is null or [.., 'Z'] or [.., '+', _, _, _, _, _]);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Changes the members one by one, and keeps each change after which the value can still be read.</summary>
    private RawJson WithForeignForms(RawJson stored, ValueJson values)
    {
        var value = JsonNode.Parse(stored.Utf8.Span)!.AsObject();
        foreach (var name in value.Select(member => member.Key).ToList())
        {
            var changed = value.DeepClone().AsObject();
            changed.Remove(Pick(name, name, "nothing"));
            changed[Pick(name, name.ToUpperInvariant(), name.ToLowerInvariant())] =
                Pick(InUpperCase(value[name]), JsonNode.Parse(Pick(ForeignValues)), JsonNode.Parse(Pick(ForeignValues)));
            value = IsUsable(changed, values) ? changed : value;
        }

        return new(Encoding.UTF8.GetBytes(value.ToJsonString()));
    }

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];

    private Item NextItem() => new()
    {
        Text = Pick(Texts),
        IsOn = Pick(true, false),
        Count = Pick(0, 1, -1),
        Optional = Pick<int?>(null, 0, 1),
        Id = Pick(0, long.MaxValue, long.MaxValue - 1),
        Price = Pick(0m, 1.10m, 1.1m, 2m),
        Double = Pick(0, 0.1, 0.1 + 0.2, 0.3, 1e21),
        Ratio = Pick(0f, 0.1f),
        State = Pick(Enum.GetValues<State>()),
        Named = Pick<State?>(null, State.Open, State.Paid),
        Time = DateTime.SpecifyKind(Noon.AddTicks(Pick(Ticks)), Pick(Enum.GetValues<DateTimeKind>())),
        Instant = Pick<DateTimeOffset?>(null, new(Noon.AddTicks(Pick(Ticks)), TimeSpan.Zero))?.ToOffset(TimeSpan.FromHours(Pick(0, 2))),
        Day = DateOnly.FromDateTime(Noon).AddDays(Pick(0, 1)),
        Tags = _random.GetItems(Texts, _random.Next(3)),
        Parts = [.. Enumerable.Range(0, _random.Next(1, 3)).Select(_ => new Part(Pick(0, 1, 2)))],
        Owner = Pick(null, new Part(0), new Part(1)),
        ByName = new() { ["0"] = Pick(0, 1), ["k"] = Pick(0, 1), ["K"] = Pick(0, 1) },
        Serial = Pick(Guids),
        ByState = new() { [State.Paid] = Pick(0, 1) },
    };

    private Predicate NextPredicate(int depth)
    {
        var first = depth == 0 ? NextTest() : NextPredicate(depth - 1);
        var second = depth == 0 ? null : new Rebinder(first.Parameters[0]).Visit(NextPredicate(depth - 1).Body);
        var body = second is null ? first.Body : Pick(Expression.AndAlso(first.Body, second), Expression.OrElse(first.Body, second));
        return Expression.Lambda<Func<Item, bool>>(Pick(body, Expression.Not(body)), first.Parameters);
    }

    private Predicate NextTest()
    {
        var o = NextItem();
        string?[] texts = _random.GetItems(Texts, _random.Next(3));
        List<State?> states = [o.Named];
        return Pick<Predicate>(
            x => x.Text == o.Text, x => o.Text != x.Text, x => x.IsOn, x => x.IsOn == o.IsOn, x => o.IsOn, x => x.Count > o.Count,
            x => o.Count >= x.Count, x => x.Count < o.Double, x => x.Count == o.Optional, x => x.Optional <= o.Optional,
            x => x.Optional != o.Optional, x => x.Optional.HasValue, x => x.Id == o.Id, x => x.Price == o.Price, x => x.Id < o.Price,
            x => x.Double >= o.Double, x => x.Ratio == o.Ratio, x => x.State == State.Paid, x => x.State > o.State, x => x.Named == o.Named,
            x => x.Time == o.Time, x => x.Time < o.Time, x => x.Time <= o.Time, x => x.Time > o.Time, x => x.Time >= o.Time,
            x => x.Instant == o.Instant, x => x.Instant < o.Instant, x => x.Day > o.Day, x => x.Tags.Contains(o.Text),
            x => texts.Contains(x.Text), x => states.Contains(x.Named), x => x.Parts.Any(part => part.Size == o.Count),
            x => x.Parts.All(part => part.Size > o.Count), x => x.Tags.Any(), x => x.Parts[0].Size == 0, x => x.ByName["0"] == 1,
            x => x.Owner != null && x.Owner.Size == o.Count, x => o.Owner == null || x.Count == o.Owner.Size,
            x => x.ByName["k"] == 1, x => x.Serial == o.Serial, x => x.Double < o.Double, x => x.Time >= o.Time.Date,
            x => x.Quoted > o.Count, x => x.ByState[State.Paid] == 1);
    }

    internal sealed record Part(int Size);

    internal sealed record Initialized
    {
        public Part Inner { get; init; } = new(9);

        public List<int> Sizes { get; init; } = [1];
    }

    internal sealed record Item
    {
        public string? Text { get; init; } = "a";

        public bool IsOn { get; init; }

        public int Count { get; init; } = 1;

        public int? Optional { get; init; }

        public long Id { get; init; }

        public decimal Price { get; init; }

        public double Double { get; init; }

        public float Ratio { get; init; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        public int Quoted { get; init; }

        public State State { get; init; }

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public State? Named { get; init; }

        public DateTime Time { get; init; }

        public DateTimeOffset? Instant { get; init; }

        public DateOnly Day { get; init; }

        public string?[] Tags { get; init; } = [];

        public List<Part> Parts { get; init; } = [];

        [JsonPropertyName("it's \"owner\"")]
        public Part? Owner { get; init; }

        public Dictionary<string, int> ByName { get; init; } = [];

        public Dictionary<State, int> ByState { get; init; } = [];

        public Guid Serial { get; init; }

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public Days Days { get; init; }

        public TimeSpan Pause { get; init; }

        public bool IsEmpty => Count == 0;
    }

    private sealed class Rebinder(ParameterExpression item) : ExpressionVisitor
    {
        protected override Expression VisitParameter(ParameterExpression node) => node.Type == item.Type ? item : node;
    }
}
