using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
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

    [Fact]
    public void Options_of_a_context_read_what_the_defaults_wrote_and_keep_their_own_names()
    {
        var read = Read<Order>(Write(new Order("Ann", 17), Defaults), Generated.Default.Options);

        Assert.Equal(new Order("Ann", 17), read);
        Assert.Equal("""{"Customer":"Ann","Total":17}""", Write(read, Generated.Default.Options));
    }

    [Fact]
    public void Added_contexts_keep_the_defaults_and_each_other()
    {
        var options = new DaprDynamoClientOptions { Json = new(Defaults) { TypeInfoResolver = SerializingOnly.Default } };
        var added = new DaprDynamoClientOptions();

        options.AddJsonContext(Generated.Default);
        added.AddJsonContext(Generated.Default);

        Assert.Equal([Generated.Default, SerializingOnly.Default], options.Json!.TypeInfoResolverChain);
        Assert.Same(Generated.Default, added.Json!.GetTypeInfo(typeof(Order)).OriginatingResolver);
        Assert.Equal("""{"customer":"Анна","total":17}""", Write(new Order("Анна", 17), added.Json));
        Assert.Equal(17, Read<Order>("""{"total":"17"}""", added.Json).Total);
    }

    [Fact]
    public void Names_are_matched_at_any_depth_although_dictionary_keys_differ_only_in_case()
    {
        var read = Read<Box<Dictionary<string, Order>>>("""{"content":{"a":{"total":1},"A":{"total":2}}}""", CaseSensitive);

        Assert.Equal([("a", 1), ("A", 2)], read.Content.Select(pair => (pair.Key, pair.Value.Total)));
    }

    [Fact]
    public void Names_are_matched_although_a_dictionary_or_node_has_both_spellings_of_one()
    {
        const string Stored = """{"content":{"content":1,"Content":2}}""";

        Assert.Equal(2, Read<Box<Dictionary<string, int>>>(Stored, CaseSensitive).Content.Count);
        Assert.Equal(2, Read<Box<JsonObject>>(Stored, CaseSensitive).Content.Count);
        Assert.Null(Read<Box<JsonObject>>("""{"content":{"a":1}}""", CaseSensitive).Content["A"]);
    }

    [Fact]
    public void Names_are_matched_in_what_a_converter_passes_to_the_serializer()
    {
        Assert.Equal(17, Read<Converted<Order>>("""{"total":17}""", new() { Converters = { new Unwrapping<Order>() } }).Inner.Total);
        Assert.Equal(2, Read<Converted<Twins>>("""{"ID":2}""", new() { Converters = { new Unwrapping<Twins>() } }).Inner.Other);
    }

    [Fact]
    public void Name_that_fits_only_the_extension_data_stays_there()
    {
        Assert.Equal(7, Read<Extensible>("""{"id":7}""", CaseSensitive).Id);
        Assert.Equal(["id"], Read<Extensible>("""{"id":"legacy"}""", CaseSensitive).Rest!.Keys);
    }

    [Fact]
    public void Added_context_can_include_fields()
    {
        var options = new DaprDynamoClientOptions();

        options.AddJsonContext(WithFields.Default);

        Assert.Equal(Vector2.One, RoundTrip(Vector2.One, options.Json!));
    }

    [Fact]
    public void Two_spellings_of_a_name_are_matched_exactly()
    {
        Assert.Equal(new Twins(1, 2), Read<Twins>("""{"Id":1,"ID":2}""", CaseSensitive));
        Assert.Equal(2, Read<Box<JsonObject>>("""{"Content":{"a":1,"A":2}}""", CaseSensitive).Content.Count);
        Assert.Null(Read<JsonObject>("""{"a":1}""", CaseSensitive)["A"]);
    }

    [Theory]
    [InlineData("""{"Total":1,"total":2}""")]
    [InlineData("""{"total":1,"other":{"a":{}},"TOTAL":2}""")]
    [InlineData("""{"total":1,"\u0054otal":2}""")]
    public void Property_in_two_spellings_is_rejected_at_any_depth(string order)
    {
        var many = string.Join(',', Enumerable.Range(0, 300).Select(static number => $"\"n{number}\":1"));
        var nested = $$$"""{ {{{many}}},"content":{"a":[{{{order}}}]}}""";

        Assert.Throws<JsonException>(() => Read<Order>(order, Defaults));
        Assert.Throws<JsonException>(() => Read<Order>(order, CaseSensitive));
        Assert.Throws<JsonException>(() => Read<Order>(order, Generated.Default.Options));
        Assert.Throws<JsonException>(() => Read<Box<Dictionary<string, Order[]>>>(nested, Defaults));
    }

    [Fact]
    public void Two_spellings_that_no_property_reads_are_accepted()
    {
        Assert.Equal(1, Read<Order>("""{"total":1,"a":1,"A":2}""", Defaults).Total);
        Assert.Equal(2, Read<Box<Dictionary<string, int>>>("""{"content":{"a":1,"A":2}}""", Defaults).Content.Count);
        Assert.Equal(2, Read<JsonElement>("""{"a":1,"A":2}""", Defaults).GetPropertyCount());
        Assert.Equal(["id"], Read<Extensible>("""{"Id":1,"id":"legacy"}""", CaseSensitive).Rest!.Keys);
    }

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
        AssertRejected(Vector2.One, typeof(Vector2), Defaults);
        AssertRejected(new Box<Vector2[]>([Vector2.One]), typeof(Vector2), Defaults);
        AssertRejected(new Box<object>(Vector2.One), typeof(Vector2), Defaults);
        AssertRejected(new Box<Vector2>(Vector2.One), typeof(Vector2), Generated.Default.Options);
        AssertRejected(Quaternion.Identity, typeof(Quaternion), Defaults);
        AssertRejected(new FieldAndIgnored { Total = 1 }, typeof(FieldAndIgnored), Defaults);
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
        Assert.Equal("""{"Customer":"Ann","Total":17}""", Write(new Order("Ann", 17), SerializingOnly.Default.Options));
        Assert.Equal("{}", Write(new Empty(), SerializingOnly.Default.Options));
        Assert.Equal("{}", Write(new Transient(), Defaults));
        Assert.Equal([1], RoundTrip(new Immutable([1]), Defaults).Items);
        Assert.Equal([1], RoundTrip(new Immutable([1]), Generated.Default.Options).Items);
        Assert.Equal("Paid", RoundTrip<Status>(new Paid(), Defaults).ToString());
        Assert.Equal(new Marker(), Read<Marker>("""{"any":1}""", Defaults));
    }

    [Fact]
    public void Fields_that_other_options_have_stored_are_not_read_as_empty()
    {
        var stored = Write(Vector2.One, new(Defaults) { IncludeFields = true });

        Assert.Throws<JsonException>(() => Read<Vector2>(stored, Defaults));
    }

    [Fact]
    public void Type_that_would_be_read_as_empty_is_rejected_unless_it_is_populated()
    {
        var cart = new Cart { Items = { "tea" } };
        var populating = new JsonSerializerOptions(Defaults) { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate };

        Assert.Throws<NotSupportedException>(() => RoundTrip(cart, Defaults));
        Assert.Throws<NotSupportedException>(() => RoundTrip(new Tally().Increment(), Defaults));
        Assert.Throws<NotSupportedException>(() => RoundTrip(Complex.One, Defaults));
        Assert.Equal(KeyValuePair.Create(1, 2), RoundTrip(KeyValuePair.Create(1, 2), Defaults));
        Assert.Equal(["tea"], RoundTrip(cart, populating).Items);
    }

    [Fact]
    public void Error_in_reading_keeps_its_type_and_names_the_key_and_the_type()
    {
        var mismatch = Assert.Throws<JsonException>(() => Read<Order>("""{"total":[]}""", Defaults));
        var unsupported = Assert.Throws<NotSupportedException>(() => Read<IEvent>("{}", Defaults));

        Assert.Equal("$.total", mismatch.Path);
        Assert.Matches("orders/17.*Order", mismatch.Message);
        Assert.Matches("orders/17.*IEvent", unsupported.Message);
    }

    private static string Write<T>(T value, JsonSerializerOptions json) => ValueJson.Serialize(value, json).ToString();

    private static T Read<T>(string stored, JsonSerializerOptions json) =>
        ValueJson.Deserialize<T>("orders/17", new(Encoding.UTF8.GetBytes(stored)), json);

    private static T RoundTrip<T>(T value, JsonSerializerOptions json) => Read<T>(Write(value, json), json);

    private sealed record Order(string Customer, int Total) : IEvent;

    private sealed record Marker : IEvent;

    private sealed record Box<T>(T Content);

    private sealed record Ignored([property: JsonIgnore] int Transient);

    private readonly record struct Twins(int Id, [property: JsonPropertyName("ID")] int Other);

    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(Box<Vector2>))]
    [JsonSerializable(typeof(Immutable))]
    private sealed partial class Generated : JsonSerializerContext;

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Serialization)]
    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(Empty))]
    private sealed partial class SerializingOnly : JsonSerializerContext;

    [JsonSourceGenerationOptions(IncludeFields = true)]
    [JsonSerializable(typeof(Vector2))]
    private sealed partial class WithFields : JsonSerializerContext;

    private sealed record Empty;

    private sealed class Cart
    {
        public List<string> Items { get; } = [];
    }

    private sealed class Immutable(int[] items)
    {
        public int[] Items { get; } = items;
    }

    private sealed class Tally
    {
        public int Count { get; private set; }

        public Tally Increment() => new() { Count = Count + 1 };
    }

    private sealed record Converted<T>(T Inner);

    private sealed class Unwrapping<T> : JsonConverter<Converted<T>>
    {
        public override Converted<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<T>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, Converted<T> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Inner, options);
    }

    private sealed record Extensible(int Id)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; init; }
    }

    private struct FieldAndIgnored
    {
        public int Total;

        [JsonIgnore]
        public readonly bool IsEmpty => Total == 0;
    }

    private sealed class Transient
    {
        internal Action? OnChanged { get; init; }

        [JsonIgnore]
        internal int Cached { get; init; }
    }

    [JsonDerivedType(typeof(Paid), "paid")]
    private abstract class Status(string label)
    {
        public override string ToString() => label;
    }

    private sealed class Paid() : Status("Paid");
}
