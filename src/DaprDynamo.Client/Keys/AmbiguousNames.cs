using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Rejects an object that has one property in two spellings, as a patch with a path in the wrong case leaves it. The serializer would
/// silently use one of them, and an update would then erase the other.
/// </summary>
internal static class AmbiguousNames
{
    private const int InitialCapacity = 128;
    private const int LowerCaseBit = 0x20;

    /// <exception cref="JsonException">Two members that differ only in case belong to the same property.</exception>
    internal static void ThrowIfAny(ReadOnlyMemory<byte> stored, JsonTypeInfo contract)
    {
        if (contract.Kind == JsonTypeInfoKind.None || !MayHaveTwoSpellings(stored.Span))
        {
            return;
        }

        using var document = JsonDocument.Parse(stored, ApiJson.DocumentOptions);
        StoredObjects.Visit(document.RootElement, contract, ThrowIfAmbiguous);
    }

    private static void ThrowIfAmbiguous(JsonElement stored, JsonTypeInfo declared, JsonTypeInfo contract)
    {
        // Skip the check: with case-sensitive names, the extension data keeps the second spelling, so nothing is lost.
        if (!contract.Options.PropertyNameCaseInsensitive && StoredObjects.HasExtensionData(contract))
        {
            return;
        }

        var spellings = new Dictionary<JsonPropertyInfo, string>();
        foreach (var name in StoredObjects.MembersOf(stored, declared).Select(static member => member.Name))
        {
            if (StoredObjects.FindProperty(contract, name) is not { Get: not null } property)
            {
                continue;
            }

            spellings.TryAdd(property, name);
            if (spellings[property] != name)
            {
                throw new JsonException(
                    $"It has the members '{spellings[property]}' and '{name}', which are one property of {contract.Type}. A patch may "
                    + "have used a path in the wrong case. Read the value as a JsonElement, and remove one of them with a patch.");
            }
        }
    }

    /// <summary>Compares hashes of each object's names. It runs for every read, so it neither allocates nor needs the contracts.</summary>
    /// <returns>False if no object has two names that are equal without regard to case.</returns>
    private static bool MayHaveTwoSpellings(ReadOnlySpan<byte> json)
    {
        // A stack with one frame for each open object: the start of the outer frame, and then the hashes of the names so far.
        Span<int> stack = stackalloc int[InitialCapacity];
        var (start, count) = (0, 0);
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        while (reader.Read())
        {
            stack = count < stack.Length ? stack : Grow(stack);
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject:
                    stack[count] = start;
                    count++;
                    start = count;
                    break;
                case JsonTokenType.PropertyName when reader.ValueIsEscaped:
                    return true;
                case JsonTokenType.PropertyName:
                    stack[count] = HashWithoutCase(reader.ValueSpan);
                    count++;
                    break;
                case JsonTokenType.EndObject:
                    var hashes = stack[start..count];
                    hashes.Sort();
                    if (HasEqualNeighbors(hashes))
                    {
                        return true;
                    }

                    count = start - 1;
                    start = stack[count];
                    break;
            }
        }

        return false;
    }

    private static int[] Grow(ReadOnlySpan<int> full)
    {
        var larger = new int[full.Length * 2];
        full.CopyTo(larger);
        return larger;
    }

    // The cases of other letters than ASCII have unrelated bytes, so the hash omits them.
    private static int HashWithoutCase(ReadOnlySpan<byte> name)
    {
        var hash = 0;
        foreach (var unit in name)
        {
            hash = char.IsAscii((char)unit) ? unchecked((hash * 31) + (unit | LowerCaseBit)) : hash;
        }

        return hash;
    }

    private static bool HasEqualNeighbors(ReadOnlySpan<int> sorted)
    {
        for (var i = 1; i < sorted.Length; i++)
        {
            if (sorted[i] == sorted[i - 1])
            {
                return true;
            }
        }

        return false;
    }
}
