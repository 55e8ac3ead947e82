using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Over generated types and stored documents, an update never changes a member that its function has left alone.</summary>
public sealed class UpdatePropertyTests
{
    private const int SeedCount = 1000;

    private static readonly ValueJson Values = ValueJson.For(ApiJson.Options);
    private static readonly Type[] Objects = [typeof(Positional<,>), typeof(WithPrivateSetters<,>), typeof(WithFields<,>)];
    private static readonly Type[] Leaves = [typeof(int), typeof(string), typeof(DateTime)];

    [Fact]
    public void Update_has_the_effect_of_the_same_edit_on_the_stored_document()
    {
        for (var seed = 0; seed < SeedCount; seed++)
        {
            var generator = new Generator(new Random(seed));
            var type = generator.ObjectType(depth: 3);
            var document = generator.Document(type);
            var stored = new RawJson(Encoding.UTF8.GetBytes(document.ToJsonString()));
            var before = Values.SerializeAs(JsonSerializer.Deserialize(stored.Utf8.Span, type, Values.Options), type);
            var changed = JsonNode.Parse(before.Utf8.Span)!;

            generator.Edit(type, changed, document);
            var result = new ValueRead("key", type, [stored], [before], Values).Apply(changed.Deserialize(type, Values.Options));

            Assert.True(
                JsonNode.DeepEquals(document, JsonNode.Parse(result.Utf8.Span)),
                $"Seed {seed}: {stored} became {result}, not {document.ToJsonString()}.");
        }
    }

    private sealed record Positional<TFirst, TSecond>(int Id, TFirst First, TSecond Second);

    private sealed class WithPrivateSetters<TFirst, TSecond>
    {
        public int Id { get; private set; }

        public TFirst? First { get; private set; }

        public TSecond? Second { get; }
    }

    private sealed class WithFields<TFirst, TSecond>
    {
#pragma warning disable CS0649 // The serializer and the test assign them by reflection.
        public TFirst? First;
        public TSecond? Second;
#pragma warning restore CS0649

        public int Id { get; set; }
    }

    private sealed class Generator(Random random)
    {
        private int _count;

        internal Type ObjectType(int depth) => Objects[random.Next(Objects.Length)].MakeGenericType(AnyType(depth), AnyType(depth));

        /// <summary>Creates what another program may have stored: unknown and missing members, other cases and other formats.</summary>
        internal JsonNode Document(Type type)
        {
            var parts = type.GetGenericArguments();
            if (parts.Length == 0)
            {
                return Leaf(type, isForeign: random.Next(2) == 0);
            }

            if (type.GetGenericTypeDefinition() == typeof(List<>))
            {
                return new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => Document(parts[0]))]);
            }

            if (type.GetGenericTypeDefinition() == typeof(Dictionary<,>))
            {
                return new JsonObject { ["a"] = Document(parts[1]), ["A"] = Document(parts[1]) };
            }

            KeyValuePair<string, JsonNode?>[] members =
            [
                new("id", ++_count),
                new(random.Next(4) == 0 ? "First" : "first", Document(parts[0])),
                new(random.Next(4) == 0 ? "retired" : "second", Document(parts[1])),
                new("unknown", new JsonArray(++_count, new JsonObject { ["first"] = 1.50m })),
            ];
            random.Shuffle(members);
            return new JsonObject(members);
        }

        /// <summary>Makes the same edits in a value as its type serializes it, and in its stored document.</summary>
        internal void Edit(Type type, JsonNode read, JsonNode stored)
        {
            var parts = type.GetGenericArguments();
            if (read is JsonArray list)
            {
                EditList(parts[0], list, stored.AsArray());
                return;
            }

            var isDictionary = type.GetGenericTypeDefinition() == typeof(Dictionary<,>);
            (string, Type)[] members = isDictionary ? [("a", parts[1]), ("A", parts[1])] : [("first", parts[0]), ("second", parts[1])];
            foreach (var (name, memberType) in members.Where(_ => random.Next(3) > 0))
            {
                var storedName = name == "first" && stored["First"] is not null ? "First" : name;
                if (!memberType.IsGenericType)
                {
                    stored[storedName] = Leaf(memberType, isForeign: false);
                    read[name] = stored[storedName]!.DeepClone();
                }
                else if (read[name] is { } inner)
                {
                    Edit(memberType, inner, stored[storedName]!);
                }
            }
        }

        private void EditList(Type element, JsonArray read, JsonArray stored)
        {
            for (var i = 0; i < read.Count && element.IsGenericType; i++)
            {
                Edit(element, read[i]!, stored[i]!);
            }

            var index = random.Next(read.Count + 1);
            if (index < read.Count && random.Next(2) == 0)
            {
                read.RemoveAt(index);
                stored.RemoveAt(index);
            }
            else if (random.Next(2) == 0)
            {
                var added = Values.SerializeAs(Document(element).Deserialize(element, Values.Options), element);
                read.Insert(index, JsonNode.Parse(added.Utf8.Span));
                stored.Insert(index, JsonNode.Parse(added.Utf8.Span));
            }
        }

        private Type AnyType(int depth) => (depth == 0 ? 0 : random.Next(5)) switch
        {
            0 => Leaves[random.Next(Leaves.Length)],
            1 => typeof(List<>).MakeGenericType(Leaves[random.Next(Leaves.Length)]),
            2 => typeof(List<>).MakeGenericType(ObjectType(depth - 1)),
            3 => typeof(Dictionary<,>).MakeGenericType(typeof(string), AnyType(depth - 1)),
            _ => ObjectType(depth - 1),
        };

        private JsonNode Leaf(Type type, bool isForeign)
        {
            var number = ++_count;
            if (type == typeof(DateTime))
            {
                return $"{DateTime.UnixEpoch.AddDays(number):s}{(isForeign ? ".000" : "")}Z";
            }

            return type == typeof(int) && !isForeign ? number : $"{number}";
        }
    }
}
