using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Which stored data a type reads back, by reflection and with a source-generated context.</summary>
public sealed partial class ReadBackTests
{
    private static readonly JsonSerializerOptions[] AllOptions =
        [ApiJson.Options, new(ApiJson.Options) { TypeInfoResolver = ReadBackJson.Default }, ReadBackJson.Default.Options];

    [Theory]
    [InlineData("""{"balance":100}""", "Account.Balance")]
    [InlineData("""{"roles":["admin"]}""", "Account.Roles")]
    [InlineData("""{"id":"7"}""", "Account.Id")]
    [InlineData("""{"entries":[1]}""", "Account.Entries")]
    [InlineData("""{"parent":{"parent":{"balance":1}}}""", "Account.Balance")]
    [InlineData("""{"children":{"a":[{},{"balance":1}]}}""", "Account.Balance")]
    [InlineData("""{"owner":"Ann","balance":0.0,"roles":[],"id":null,"entries":[],"unknown":1}""", null)]
    public void Stored_data_that_nothing_sets_is_lost(string stored, string? member) =>
        Assert.All(AllOptions, json => Assert.Equal(member, FindLoss<Account>(stored, json)));

    [Fact]
    public void Computed_property_may_differ_from_its_stored_value() =>
        Assert.All(AllOptions, json => Assert.Null(FindLoss<Line>("""{"count":2,"price":3,"total":99,"isLarge":true}""", json)));

    [Fact]
    public void Included_setters_and_populated_lists_are_read_back() => Assert.All(
        AllOptions,
        json => Assert.Null(FindLoss<Restored>("""{"balance":1,"lines":[{"count":2,"total":99,"unknown":1}]}""", json)));

    [Fact]
    public void Populated_list_with_a_setter_must_not_gain_its_initial_items()
    {
        var json = new JsonSerializerOptions(ApiJson.Options) { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate };

        Assert.Contains("Member.Roles", FindLoss<Member>("""{"roles":["admin"]}""", json), StringComparison.Ordinal);
        Assert.Null(FindLoss<Member>("""{"tags":["new"]}""", json));
        Assert.Null(FindLoss<Member>("""{"roles":["admin"]}""", ApiJson.Options));
    }

    [Fact]
    public void Populated_dictionary_with_a_setter_must_not_gain_its_initial_entries()
    {
        var json = new JsonSerializerOptions(ApiJson.Options) { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate };

        Assert.Contains("Member.Credits", FindLoss<Member>("""{"credits":{}}""", json), StringComparison.Ordinal);
        Assert.Null(FindLoss<Member>("""{"credits":{"trial":0,"paid":5}}""", json));
    }

    [Theory]
    [InlineData("""{"phone":"555"}""", "Wallet.Rest")]
    [InlineData("""{"balance":100}""", "Wallet.Balance")]
    [InlineData("""{"sorted":["a"]}""", "Wallet.Sorted")]
    [InlineData("""{"owner":"Ann","greeting":"outdated","balance":0,"sorted":[],"phone":null}""", null)]
    public void Extension_data_without_a_setter_and_getters_of_ignored_state_are_lost(string stored, string? member) =>
        Assert.All(AllOptions, json => Assert.Equal(member, FindLoss<Wallet>(stored, json)));

    [Fact]
    public void Derived_type_is_checked_through_its_base() => Assert.All(
        AllOptions, json => Assert.Equal("Poll.Votes", FindLoss<List<Note>>("""[{"$type":"poll","to":"ann","votes":3}]""", json)));

    [Fact]
    public void Collection_of_a_type_without_visible_fields_must_not_be_read_back_empty()
    {
        Assert.Equal("WithoutFields.Empty", FindLoss<WithoutFields>("""{"empty":[1]}""", ApiJson.Options));
        Assert.Equal("WithoutFields.Counts", FindLoss<WithoutFields>("""{"counts":{"a":1}}""", ApiJson.Options));
        Assert.Null(FindLoss<WithoutFields>("""{"empty":[],"counts":{},"computed":[2,3]}""", ApiJson.Options));
    }

    [Fact]
    public void Stack_that_would_be_reversed_is_lost()
    {
        Assert.NotNull(FindLoss<Stack<int>>("[1,2]", ApiJson.Options));
        Assert.Null(FindLoss<Stack<int>>("[1]", ApiJson.Options));
    }

    [Fact]
    public void Derived_value_with_extension_data_has_one_discriminator_after_a_round_trip() => Assert.All(AllOptions, json =>
    {
        var stored = ValueJson.Serialize(new Mention("ann"), json);
        var rewritten = ValueJson.Serialize(ValueJson.Deserialize<Mention>("key", stored, json), json);

        Assert.StartsWith("""{"$type":7,""", stored.ToString(), StringComparison.Ordinal);
        Assert.Equal(stored.ToString(), rewritten.ToString());
        Assert.IsType<Mention>(ValueJson.Deserialize<Note>("key", rewritten, json));
    });

    [Fact]
    public void Discriminator_that_an_earlier_release_stored_as_extension_data_is_not_repeated()
    {
        var stored = Raw("""{"to":"ann","$type":7}""");

        var rewritten = ValueJson.Serialize(ValueJson.Deserialize<Mention>("key", stored, ApiJson.Options), ApiJson.Options);

        Assert.Equal(stored.ToString(), rewritten.ToString());
    }

    [Fact]
    public void Derived_value_without_a_discriminator_is_still_read() =>
        Assert.All(AllOptions, json => Assert.Equal("ann", ValueJson.Deserialize<Mention>("key", Raw("""{"to":"ann"}"""), json).To));

    [Fact]
    public void Computed_property_may_differ_beside_private_fields_that_it_does_not_use() =>
        Assert.Null(FindLoss<Cart>("""{"quantity":2,"prices":[3],"total":99,"size":"large"}""", ApiJson.Options));

    [Theory]
    [InlineData("""{"email":"ann@example.com"}""", "Customer.Email")]
    [InlineData("""{"visits":[1]}""", "Customer.Visits")]
    [InlineData("""{"eventCount":1}""", "Customer.EventCount")]
    [InlineData("""{"coupon":null}""", "Customer.Coupon")]
    [InlineData("""{"rights":{}}""", "Customer.Rights")]
    [InlineData("""{"email":"","visits":null,"eventCount":0,"coupon":"welcome","rights":{"post":true}}""", null)]
    public void Stored_data_that_an_initial_value_replaces_is_lost(string stored, string? member) =>
        Assert.Equal(member, FindLoss<Customer>(stored, ApiJson.Options));

    [Fact]
    public void Class_that_derives_from_a_stack_is_lost() => Assert.NotNull(FindLoss<History>("[1,2]", ApiJson.Options));

    [Fact]
    public void Derived_value_is_read_back_if_the_options_preserve_references()
    {
        var json = new JsonSerializerOptions(ApiJson.Options) { ReferenceHandler = ReferenceHandler.Preserve };

        Assert.Equal(9, ValueJson.Deserialize<Cat>("key", ValueJson.Serialize(new Cat { Lives = 9 }, json), json).Lives);
    }

    [Fact]
    public void Discriminator_is_not_a_second_spelling_of_a_property()
    {
        var json = new JsonSerializerOptions();
        var stored = ValueJson.Serialize<Shape>(new Circle { Radius = 2 }, json);

        Assert.IsType<Circle>(ValueJson.Deserialize<Shape>("key", stored, json));
        Assert.Null(FindLoss<Shape>(stored.ToString(), json));
    }

    [Fact]
    public void Derived_value_is_stored_even_if_its_base_cannot_be_serialized() =>
        Assert.Equal("""{"side":1}""", ValueJson.Serialize(new Square { Side = 1 }, ApiJson.Options).ToString());

    [Theory]
    [InlineData("""{"$id":"1","$values":[{"$id":"2","balance":100}]}""", "Account.Balance")]
    [InlineData("""{"$id":"1","$values":[{"$id":"2","roles":{"$id":"3","$values":["admin"]}}]}""", "Account.Roles")]
    [InlineData("""{"$id":"1","$values":[{"$id":"2","roles":{"$id":"9","$values":[]}},{"$ref":"2"}]}""", null)]
    public void Lists_are_checked_if_the_options_preserve_references(string stored, string? member)
    {
        var json = new JsonSerializerOptions(ApiJson.Options) { ReferenceHandler = ReferenceHandler.Preserve };

        Assert.Equal(member, FindLoss<List<Account>>(stored, json));
        Assert.Equal(member, FindLoss<HashSet<Account>>(stored, json));
    }

    [Fact]
    public void Set_may_be_read_back_in_another_order()
    {
        var tags = Enumerable.Range(0, 20).Select(static i => new Tag($"t{i}"));

        Assert.Null(FindLoss<ImmutableHashSet<Tag>>(ValueJson.Serialize(tags, ApiJson.Options).ToString(), ApiJson.Options));
        Assert.Null(FindLoss<Restored>("""{"levels":[3,1,2]}""", ApiJson.Options));
    }

    [Fact]
    public void Loss_in_one_element_of_a_set_is_found() => Assert.Equal(
        "Account.Balance", FindLoss<ImmutableHashSet<Account>>("""[{},{"parent":{"balance":1}},{},null]""", ApiJson.Options));

    private static RawJson Raw(string json) => new(Encoding.UTF8.GetBytes(json));

    private static string? FindLoss<T>(string stored, JsonSerializerOptions json) =>
        ValueJson.FindLoss("key", Raw(stored), typeof(T), json);

    [JsonSerializable(typeof(Account))]
    [JsonSerializable(typeof(Restored))]
    [JsonSerializable(typeof(Wallet))]
    [JsonSerializable(typeof(List<Note>))]
    private sealed partial class ReadBackJson : JsonSerializerContext;

    private sealed class Account
    {
        private readonly List<int> _log = [];

        public string? Owner { get; set; }

        public decimal Balance { get; private set; }

        public List<string> Roles { get; } = [];

        public string? Id { get; }

        public IReadOnlyList<int> Entries => _log;

        public Account? Parent { get; set; }

        public Dictionary<string, Account[]>? Children { get; set; }
    }

    private sealed class Line
    {
        private readonly Lock _lock = new();
        private int _count;

        public int Count
        {
            get => _count;
            set
            {
                lock (_lock)
                {
                    _count = value;
                }
            }
        }

        public int Price { get; set; }

        public int Total => Count * Price;

        public bool IsLarge => Total > 10;
    }

    /// <summary>Looks as a class with private fields does under native AOT.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "The serializer stores only instance properties.")]
    private sealed class WithoutFields
    {
        public IReadOnlyList<int> Empty => [];

        public IReadOnlyList<int> Computed => [1];

        public Dictionary<string, int> Counts => [];
    }

    private abstract class Entity<TEvent>
    {
        private readonly List<TEvent> _events = [];

        protected int CountEvents() => _events.Count;
    }

    private sealed class Cart : Entity<string>
    {
        private int _pieces;

        public int Quantity
        {
            get => _pieces;
            set => _pieces = Math.Max(0, value);
        }

        public List<int> Prices { get; set; } = [];

        public long Total => Prices.Sum(price => price * _pieces * 10_000_000_000);

        public string Size => Quantity switch { 0 => "empty", 1 => "single", 2 => "pair", _ => "large" };
    }

    private sealed class Customer : Entity<string>
    {
        private readonly Address _address = new("");
        private readonly List<int> _days = [];

        public int Id { get; set; }

        public string Email => _address.Text;

        public int EventCount => CountEvents();

        public string? Coupon { get; private set; } = "welcome";

        public Dictionary<string, bool> Rights { get; } = new() { ["post"] = true };

        public IEnumerable<int> Visits
        {
            get
            {
                foreach (var day in _days)
                {
                    yield return day;
                }
            }
        }
    }

    private sealed record Address(string Text);

    private sealed class Tag(string name)
    {
        public string Name { get; } = name;

        public string Upper { get; } = name.ToUpperInvariant();
    }

    private sealed class History : Stack<int>;

    [JsonDerivedType(typeof(Cat), "cat")]
    private abstract class Pet;

    private sealed class Cat : Pet
    {
        public int Lives { get; set; }
    }

    /// <summary>In camel case, the serializer rejects this base, because a property of a circle has the discriminator's name.</summary>
    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    private abstract class Shape;

    private sealed class Circle : Shape
    {
        public int Radius { get; set; }

        public string Kind { get; } = "Round";
    }

    private sealed class Square : Shape
    {
        public int Side { get; set; }
    }

    private sealed class Member
    {
        public List<string> Roles { get; set; } = ["user"];

        public List<string> Tags { get; set; } = [];

        public Dictionary<string, int> Credits { get; set; } = new() { ["trial"] = 1 };
    }

    private sealed class Wallet
    {
        public string? Owner { get; set; }

        public string Greeting => $"Dear {Owner}";

        [JsonIgnore]
        public long Cents { get; set; }

        public decimal Balance => Cents / 100m;

        [JsonIgnore]
        public List<string> Items { get; } = [];

        public IReadOnlyList<string> Sorted => [.. Items.Order(StringComparer.Ordinal)];

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Rest { get; } = [];
    }

    private sealed class Restored
    {
        [JsonInclude]
        public decimal Balance { get; internal set; }

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<Line> Lines { get; } = [];

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public SortedSet<int> Levels { get; } = [];
    }

    [JsonDerivedType(typeof(Poll), "poll")]
    [JsonDerivedType(typeof(Mention), 7)]
    private abstract record Note(string To);

    private sealed record Poll(string To) : Note(To)
    {
        public int Votes { get; private set; }
    }

    private sealed record Mention(string To) : Note(To)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }
}
