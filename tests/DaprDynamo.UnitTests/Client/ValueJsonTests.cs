using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>No combination of a type and serializer options loses a value silently.</summary>
public sealed partial class ValueJsonTests
{
    private static readonly JsonSerializerOptions Defaults = ApiJson.Options;
    private static readonly JsonSerializerOptions CaseSensitive = new();

    private interface IEvent;

    public static TheoryData<bool> UsesContext => [false, true];

    [Fact]
    public void Added_contexts_keep_the_defaults_and_each_other()
    {
        var options = new DaprDynamoClientOptions { Json = new(Defaults) { TypeInfoResolver = Other.Default } };
        var added = new DaprDynamoClientOptions();

        options.AddJsonContext(Generated.Default);
        added.AddJsonContext(Generated.Default);

        Assert.Equal([Generated.Default, Other.Default], options.Json!.TypeInfoResolverChain);
        Assert.Same(Generated.Default, added.Json!.GetTypeInfo<Order>().OriginatingResolver);
        Assert.Equal("""{"customer":"Анна","total":17}""", Write(new Order("Анна", 17), added.Json));
        Assert.Equal(17, Read<Order>("""{"total":"17"}""", added.Json).Total);
    }

    [Theory]
    [MemberData(nameof(UsesContext))]
    public void Fields_private_setters_and_get_only_properties_are_read_back(bool usesContext)
    {
        var json = usesContext ? Generated.Default.Options : Defaults;

        var account = RoundTrip(new Account { Limit = 7, Roles = { "admin" } }.Deposit(100), json);

        Assert.Equal((7, 100, "admin"), (account.Limit, account.Balance, Assert.Single(account.Roles)));
        Assert.Equal(Vector2.One, RoundTrip(new Box<Vector2>(Vector2.One), json).Content);
    }

    [Fact]
    public void Value_is_stored_as_its_runtime_type() =>
        Assert.Equal(new Order("Ann", 17), Read<Order>(Write<IEvent>(new Order("Ann", 17), Defaults), Defaults));

    [Fact]
    public void Derived_value_with_extension_data_has_one_discriminator_after_a_round_trip()
    {
        var stored = Write(new Mention("ann"), Defaults);

        Assert.Equal("""{"$type":7,"to":"ann"}""", stored);
        Assert.Equal(stored, Write(Read<Mention>(stored, Defaults), Defaults));
        Assert.IsType<Mention>(Read<Note>(stored, Defaults));
    }

    [Theory]
    [InlineData("""{"to":"ann","$type":7}""")]
    [InlineData("""{"to":"ann"}""")]
    public void Derived_value_that_an_earlier_release_stored_gets_no_second_discriminator(string stored) =>
        Assert.Equal(2, JsonElement.Parse(Write(Read<Mention>(stored, Defaults), Defaults)).GetPropertyCount());

    [Fact]
    public void Tuples_are_stored_whole_at_any_depth()
    {
        var value = new Box<List<(string, (int, int, int, int, int, int, int, int))>>([("Ann", (1, 2, 3, 4, 5, 6, 7, 8))]);

        Assert.Equal("""{"item1":"Ann","item2":17}""", Write((Name: "Ann", Total: 17), Defaults));
        Assert.Equal(value.Content, RoundTrip(value, Defaults).Content);
        Assert.Equal(value.Content, RoundTrip(value, CaseSensitive).Content);
        Assert.Equal((1, 2), RoundTrip<(int, int)?>((1, 2), Defaults));
    }

    [Fact]
    public void Value_that_would_lose_its_data_is_rejected_with_its_type()
    {
        AssertRejected(new Cart(), typeof(Cart), Defaults);
        AssertRejected(new Box<BigInteger>(17), typeof(BigInteger), Defaults);
        AssertRejected<List<IEvent>>([new Order("Ann", 17)], typeof(Order), Defaults);

        static void AssertRejected<T>(T value, Type culprit, JsonSerializerOptions json) =>
            Assert.Contains(culprit.Name, Assert.Throws<NotSupportedException>(() => Write(value, json)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Value_without_data_to_lose_is_stored_as_before()
    {
        Assert.Equal("{}", Write(new Marker(), Defaults));
        Assert.Equal("{}", Write(new { }, Defaults));
        Assert.Equal("{}", Write(new Ignored(1), Defaults));
        Assert.Equal("[{}]", Write<List<IEvent>>([new Marker()], Defaults));
        Assert.Equal("""{"content":null}""", Write(new Box<Vector2?>(null), Defaults));
        Assert.Equal([1], RoundTrip(new Immutable([1]), Defaults).Items);
        Assert.Equal([1], RoundTrip(new Immutable([1]), Generated.Default.Options).Items);
        Assert.Equal("Paid", RoundTrip<Status>(new Paid(), Defaults).ToString());
        Assert.Equal(new Marker(), Read<Marker>("""{"any":1}""", Defaults));
    }

    [Fact]
    public void Type_that_would_be_read_as_empty_is_rejected() =>
        Assert.Throws<NotSupportedException>(() => Read<Cart>("""{"items":["tea"]}""", Defaults));

    [Fact]
    public void Error_in_reading_keeps_its_type_and_names_the_key_and_the_type()
    {
        var mismatch = Assert.Throws<JsonException>(() => Read<Order>("""{"total":[]}""", Defaults));
        var unsupported = Assert.Throws<NotSupportedException>(() => Read<IEvent>("{}", Defaults));

        Assert.Equal("$.total", mismatch.Path);
        Assert.Matches("orders/17.*Order", mismatch.Message);
        Assert.Matches("orders/17.*IEvent", unsupported.Message);
    }

    private static string Write<T>(T value, JsonSerializerOptions json) => ValueJson.For(json).Serialize(value).ToString();

    private static T Read<T>(string stored, JsonSerializerOptions json) =>
        ValueJson.For(json).Deserialize<T>("orders/17", new(Encoding.UTF8.GetBytes(stored)));

    private static T RoundTrip<T>(T value, JsonSerializerOptions json) => Read<T>(Write(value, json), json);

    private sealed record Order(string Customer, int Total) : IEvent;

    private sealed record Marker : IEvent;

    private sealed record Box<T>(T Content);

    private sealed record Ignored([property: JsonIgnore] int Transient);

    [JsonDerivedType(typeof(Mention), 7)]
    private abstract record Note(string To);

    private sealed record Mention(string To) : Note(To)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; init; }
    }

    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(Box<Vector2>))]
    [JsonSerializable(typeof(Immutable))]
    [JsonSerializable(typeof(Account))]
    private sealed partial class Generated : JsonSerializerContext;

    [JsonSerializable(typeof(Order))]
    private sealed partial class Other : JsonSerializerContext;

    private sealed class Account
    {
        public int Limit;

        public decimal Balance { get; private set; }

        public List<string> Roles { get; } = [];

        public Account Deposit(decimal amount)
        {
            Balance += amount;
            return this;
        }
    }

    private sealed class Cart
    {
        private readonly List<string> _lines = [];

        public IReadOnlyList<string> Items => _lines;
    }

    private sealed class Immutable(int[] items)
    {
        public int[] Items { get; } = items;
    }

    [JsonDerivedType(typeof(Paid), "paid")]
    private abstract class Status(string label)
    {
        public override string ToString() => label;
    }

    private sealed class Paid() : Status("Paid");
}
