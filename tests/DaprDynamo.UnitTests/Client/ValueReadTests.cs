using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>An update writes only what its function has changed, or throws. The JSON here has apostrophes for quotation marks.</summary>
public sealed class ValueReadTests
{
    private const string Items = "[{'count':1,'id':'a','x':1},{'count':1,'id':'b','x':2}]";

    [Fact]
    public void Members_that_were_left_alone_keep_their_text_and_order() => Assert.Equal(
        "{'x':[1.0],'Count':'5','SKU':'b'}", Update<Line>(line => line with { Sku = "b" }, "{'x':[1.0],'Count':'5','SKU':'a'}"));

    [Fact]
    public void Initial_value_of_a_missing_member_is_not_written() =>
        Assert.Equal("{'owner':'Bo'}", Update<Account>(account => account.Rename("Bo"), "{'owner':'Ann'}"));

    [Fact]
    public void Elements_keep_unknown_members_when_they_are_changed_moved_or_added_to()
    {
        var result = Update<List<Item>>(items => [new(1, "c"), items[1] with { Count = 2 }, items[0]], Items);

        Assert.Equal("[{'count':1,'id':'c'},{'count':2,'id':'b','x':2},{'count':1,'id':'a','x':1}]", result);
        Assert.Equal("[{'count':1,'id':'b','x':2},{'count':1,'id':'c'}]", Update<List<Item>>(items => [items[1], new(1, "c")], Items));
    }

    [Fact]
    public void List_whose_elements_cannot_be_matched_is_refused()
    {
        const string Lines = "[{'sku':'a','count':1,'x':1},{'sku':'b','count':2,'x':2}]";

        // Without an ID, no member says which element is which.
        Assert.Throws<NotSupportedException>(() => Update<List<Line>>(lines => [lines[0], new("c", 1)], Lines));
        Assert.Throws<NotSupportedException>(() => Update<List<Line>>(_ => [new("b", 1), new("a", 2)], Lines));
        Assert.Throws<NotSupportedException>(() => Update<List<Item>>(items => [items[0]], Items.Replace('b', 'a')));
        Assert.Equal("[{'sku':'c','count':1}]", Update<List<Line>>(_ => [new("c", 1)], "[{'Sku':'a'}]"));
    }

    [Fact]
    public void Object_that_may_have_moved_away_from_its_unknown_members_is_refused()
    {
        const string Two = "{'a':{'sku':'a','count':1,'x':1},'b':{'sku':'b','count':1,'x':2}}";
        const string Lists = "{'a':[{'count':1,'id':'a','x':1}],'b':[]}";

        Assert.Throws<NotSupportedException>(() => Update<Pair<Line>>(pair => new(pair.B, pair.A), Two));
        Assert.Throws<NotSupportedException>(() => Update<Pair<Line?>>(pair => new(null, pair.A), Two));
        Assert.Throws<NotSupportedException>(() => Update<Dictionary<string, Line>>(map => new() { ["c"] = map["a"] }, Two));
        Assert.Throws<NotSupportedException>(() => Update<Pair<Item[]>>(pair => new([], [pair.A[0] with { Count = 2 }]), Lists));
        Assert.Equal("{'a':[],'b':[{'count':1,'id':'b'}]}", Update<Pair<Item[]>>(_ => new([], [new(1, "b")]), Lists));
    }

    [Fact]
    public void Set_may_be_stored_in_another_order_and_with_duplicates() =>
        Assert.Equal("[1,2,3]", Update<SortedSet<int>>(set => [.. set, 2], "[3,1,3]"));

    [Fact]
    public void Change_that_would_not_be_read_back_is_refused()
    {
        Assert.Throws<NotSupportedException>(() => Update<Ledger>(ledger => ledger.Close(), "{'entries':[1,2],'total':0}"));
        Assert.Throws<NotSupportedException>(() => Update<Ledger>(ledger => ledger.Log(3), "{'entries':[],'total':0}"));
        Assert.Throws<NotSupportedException>(() => Update<Stack<int>>(stack => new([.. stack, 3]), "[1,2]"));
    }

    [Fact]
    public void Getter_of_a_private_field_with_its_name_is_read_back() =>
        Assert.Equal("{'owner':'Ann','entries':[1,2,3]}", Update<Account>(account => account.Log(3), "{'owner':'Ann','entries':[1,2]}"));

    [Fact]
    public void Change_of_a_member_that_was_not_read_in_its_stored_spelling_is_refused()
    {
        Assert.Throws<NotSupportedException>(() => Update<Line>(line => line with { Count = 9 }, "{'count':1,'Count':2}"));
        Assert.Throws<NotSupportedException>(() => Update<Line>(new JsonSerializerOptions(), _ => new("a", 1), "{'count':17}"));
    }

    [Fact]
    public void Computed_members_follow_the_change_even_if_they_depend_on_the_clock() =>
        Assert.Matches(@"^\{'count':3,'twice':6,'ticks':\d+\}$", Update<Computed>(_ => new(3), "{'count':2,'twice':99,'ticks':0}"));

    [Fact]
    public void Discriminator_of_a_new_type_comes_first() =>
        Assert.Equal("{'kind':'dog','name':'a','x':1}", Update<Pet>(pet => new Dog(pet.Name), "{'name':'a','x':1}"));

    [Fact]
    public void Siblings_keep_the_unknown_members_of_all_unless_those_conflict()
    {
        Assert.Equal("{'sku':'c','count':1,'x':1,'y':2}", Update<Line>(_ => new("c", 1), "{'sku':'a','count':1,'x':1}", "{'y':2}"));
        Assert.Throws<NotSupportedException>(() => Update<Line>(line => line, "{'x':1}", "{'x':2}"));
        Assert.Equal("{'Sku':'c'}", Update<Line>(line => line with { Sku = "c" }, "{'Sku':'a'}", "{'sku':'b'}"));
    }

    private static string Update<T>(Func<T, T> change, params string[] siblings) => Update(ApiJson.Options, change, siblings);

    private static string Update<T>(JsonSerializerOptions json, Func<T, T> change, params string[] siblings)
    {
        var values = ValueJson.For(json);
        var stored = Array.ConvertAll(siblings, text => new RawJson(Encoding.UTF8.GetBytes(text.Replace('\'', '"'))));
        var current = Array.ConvertAll(stored, each => values.Deserialize<T>("key", each));
        return ValueRead.Of("key", current, stored, values).Apply(change(current[0])).ToString().Replace('"', '\'');
    }

    private sealed record Line(string Sku, int Count);

    private sealed record Item(int Count, string Id);

    private sealed record Pair<T>(T A, T B);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Dog), "dog")]
    private record Pet(string Name);

    private sealed record Dog(string Name) : Pet(Name);

    private sealed record Computed(int Count)
    {
        private static long _ticks;

        public int Twice => Count * 2;

        public long Ticks => Count + Interlocked.Increment(ref _ticks);
    }

    private sealed class Ledger
    {
        private readonly List<int> _log = [];

        public IReadOnlyList<int> Entries => _log;

        public int Total { get; set; }

        public Ledger Log(int entry)
        {
            _log.Add(entry);
            return this;
        }

        public Ledger Close()
        {
            Total = 1 + _log.Sum();
            _log.Clear();
            return this;
        }
    }

    private sealed class Account
    {
        private readonly List<int> _entries = [];

        public string Owner { get; private set; } = "";

        public Guid Id { get; init; } = Guid.NewGuid();

        public IReadOnlyList<int> Entries => _entries;

        public Account Rename(string owner)
        {
            Owner = owner;
            return this;
        }

        public Account Log(int entry)
        {
            _entries.Add(entry);
            return this;
        }
    }
}
