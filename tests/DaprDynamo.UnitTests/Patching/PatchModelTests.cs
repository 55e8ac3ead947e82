using System.Globalization;
using System.Text.Json.Nodes;
using DaprDynamo.Core.Patching;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.Patching;

/// <summary>Compares random patches with a model that has a map from each path to its <see cref="JsonNode"/>.</summary>
public class PatchModelTests
{
    private const int Cases = 3_000;

    private static readonly string[] Verbs = ["add", "remove", "replace", "move", "copy", "test", "increment"];
    private static readonly string[] Names = ["a", "b", "0", "1", "-", ""];
    private static readonly string[] Scalars = ["null", "true", "\"x\"", "0", "1", "1.0", "-2.50", "3e2", "0.001"];

    private readonly Random _random = new(TestSeed.Value);

    [Fact]
    [Trait("Tier", "CI")]
    public void JSON_Patch_has_the_result_of_the_model_or_fails_at_the_same_operation()
    {
        var outcomes = new HashSet<(string, bool)>();
        for (var i = 0; i < Cases; i++)
        {
            var model = NextObject(depth: 3);
            var value = model.ToJsonString();
            var patch = new JsonArray();
            for (var isApplied = true; isApplied && patch.Count < 8;)
            {
                var operation = NextOperation(model);
                patch.Add(operation);
                isApplied = TryApply(model, operation);
                outcomes.Add(($"{operation["op"]}", isApplied));

                var actual = PatchTests.Apply(value, patch.ToJsonString());
                var isEqual = isApplied ? actual == model.ToJsonString() : actual.EndsWith($" at {patch.Count}", StringComparison.Ordinal);
                Assert.True(isEqual, $"Seed {TestSeed.Value}: {patch.ToJsonString()} on {value} gave {actual}.");
            }
        }

        Assert.Equal(2 * Verbs.Length, outcomes.Count);
    }

    [Fact]
    public void Merge_patch_has_the_result_of_the_model()
    {
        for (var i = 0; i < Cases; i++)
        {
            var (value, patch) = (NextValue(depth: 4), NextValue(depth: 4));

            Assert.Equal(TextOf(Merge(value, patch)), PatchTests.Apply(TextOf(value), TextOf(patch), PatchFormat.MergePatch));
        }
    }

    private static string TextOf(JsonNode? node) => node?.ToJsonString() ?? "null";

    private static JsonNode? Merge(JsonNode? value, JsonNode? patch)
    {
        if (patch is not JsonObject changes)
        {
            return patch?.DeepClone();
        }

        var old = value as JsonObject ?? [];
        return new JsonObject(
            from name in old.Concat(changes).Select(member => member.Key).Distinct()
            let isChanged = changes.ContainsKey(name)
            where !isChanged || changes[name] is not null
            select KeyValuePair.Create(name, isChanged ? Merge(old[name], changes[name]) : old[name]?.DeepClone()));
    }

    private static Dictionary<string, JsonNode?> MapOf(JsonNode? node, string path = "")
    {
        var children = node switch
        {
            JsonObject members => members.SelectMany(member => MapOf(member.Value, $"{path}/{member.Key}")),
            JsonArray elements => elements.SelectMany((element, index) => MapOf(element, $"{path}/{index}")),
            _ => [],
        };
        return new(children) { [path] = node };
    }

    private static bool TryApply(JsonNode model, JsonObject operation)
    {
        var path = $"{operation["path"]}";
        var from = $"{operation["from"] ?? operation["path"]}";
        var exists = MapOf(model).TryGetValue(from, out var found);
        return $"{operation["op"]}" switch
        {
            "add" => TryEdit(model, path, removes: false, [operation["value"]]),
            "increment" => SumOf(exists ? TextOf(found) : "0", operation) is { } sum && TryEdit(model, path, removes: true, [sum]),
            _ when !exists => false,
            "remove" => TryEdit(model, path, removes: true, []),
            "replace" => TryEdit(model, path, removes: true, [operation["value"]]),
            "move" => from == path || (TryEdit(model, from, removes: true, []) && TryEdit(model, path, removes: false, [found])),
            "copy" => TryEdit(model, path, removes: false, [found]),
            _ => JsonNode.DeepEquals(found, operation["value"]),
        };
    }

    private static JsonNode? SumOf(string before, JsonObject increment)
    {
        var isNumber = decimal.TryParse(before, NumberStyles.Float, CultureInfo.InvariantCulture, out var number);
        var sum = number + (decimal)increment["value"]!;
        var isAllowed = isNumber && sum >= (int)increment["min"]! && sum <= (int)increment["max"]!;
        return isAllowed ? JsonNode.Parse(sum.ToString("0.###", CultureInfo.InvariantCulture)) : null;
    }

    /// <param name="added">The value to put at the path, or none.</param>
    private static bool TryEdit(JsonNode model, string path, bool removes, JsonNode?[] added)
    {
        var name = path.Split('/')[^1];
        var parent = MapOf(model).GetValueOrDefault(path[..path.LastIndexOf('/')]);
        switch (parent, added)
        {
            case (JsonObject members, [var value]):
                members[name] = value?.DeepClone();
                return true;
            case (JsonObject members, _):
                return members.Remove(name);
            case (JsonArray elements, _):
                var positions = Enumerable.Range(0, elements.Count + (removes ? 0 : 1)).Select(each => $"{each}").ToList();
                var index = positions.IndexOf(name == "-" ? $"{elements.Count}" : name);
                if (index >= 0)
                {
                    elements.RemoveRange(index, removes ? 1 : 0);
                    Array.ForEach(added, value => elements.Insert(index, value?.DeepClone()));
                }

                return index >= 0;
            default:
                return false;
        }
    }

    private JsonObject NextOperation(JsonNode model)
    {
        var (verb, path, from) = (Pick(Verbs), NextPath(model), NextPath(model));
        return verb switch
        {
            "move" when path.StartsWith($"{from}/", StringComparison.Ordinal) => NextOperation(model),
            "move" or "copy" => new() { ["op"] = verb, ["path"] = path, ["from"] = from },
            "increment" => new() { ["op"] = verb, ["path"] = path, ["value"] = _random.Next(-30, 30) / 10m, ["min"] = -2, ["max"] = 300 },
            _ => new() { ["op"] = verb, ["path"] = path, ["value"] = NextValue(depth: 1) },
        };
    }

    private string NextPath(JsonNode model)
    {
        var existing = Pick([.. MapOf(model).Keys]);
        return existing.Length == 0 || _random.Next(5) == 0 ? $"{existing}/{Pick(Names)}" : existing;
    }

    private JsonNode? NextValue(int depth) => _random.Next(depth == 0 ? 1 : 4) switch
    {
        0 => JsonNode.Parse(Pick(Scalars)),
        1 => new JsonArray([.. Enumerable.Range(0, _random.Next(4)).Select(_ => NextValue(depth - 1))]),
        _ => NextObject(depth),
    };

    private JsonObject NextObject(int depth) =>
        new(_random.GetItems(Names, _random.Next(5)).Distinct().Select(name => KeyValuePair.Create(name, NextValue(depth - 1))));

    private string Pick(string[] choices) => choices[_random.Next(choices.Length)];
}
