using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Finds data that a type stores but does not read back, such as a property with a private setter. It compares a stored value with the
/// result of reading and writing it, so such a property is legal while it loses nothing. Thread-safe.
/// </summary>
/// <param name="rewrite">Reads a part of a value as a type, and writes it again. Returns null if the part cannot be read alone.</param>
internal sealed class UnreadMembers(Func<JsonElement, Type, JsonElement?> rewrite)
{
    // The serializer reverses these in each round trip.
    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    // A round trip may reorder these.
    private static readonly Type[] Sets = [typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IImmutableSet<>)];

    private readonly ConcurrentDictionary<JsonPropertyInfo, Role> _roles = [];
    private readonly ConcurrentDictionary<JsonTypeInfo, bool> _canLose = [];

    private enum Role
    {
        /// <summary>A setter or a constructor receives the stored value.</summary>
        Read,

        /// <summary>A collection that is populated despite its setter, so a round trip can add its initial items.</summary>
        Populated,

        /// <summary>The property is not stored, or is computed. A patch or the time may change it, which loses nothing.</summary>
        WithoutState,

        /// <summary>The property has state, but nothing sets it. It must be populated, or happen to have the stored value.</summary>
        Unread,

        /// <summary>A collection of a type whose fields native AOT hides. It counts as computed, unless it is read back empty.</summary>
        OpaqueCollection,
    }

    /// <summary>Whether any value of the type can lose data. If not, the round trip is unnecessary.</summary>
    internal bool CanLose(JsonTypeInfo contract) => _canLose.GetOrAdd(contract, static (root, self) => self.CanLose(root, []), this);

    /// <param name="stored">A stored value.</param>
    /// <param name="rewritten">The result of reading it and writing it again.</param>
    /// <param name="contract">The contract that did both.</param>
    /// <returns>The member or type that has lost data; null if none has.</returns>
    internal string? FindLoss(JsonElement stored, JsonElement rewritten, JsonTypeInfo contract) =>
        FindLoss(stored, rewritten, contract, unread: null);

    private static bool IsAnyOf(Type[] definitions, Type type) =>
        TypeMembers.AncestorsOf(type).Any(one => one.IsGenericType && definitions.Contains(one.GetGenericTypeDefinition()));

    // Options that preserve references wrap a list in an object, which holds its ID.
    private static JsonElement Unwrap(JsonElement list) =>
        list.ValueKind == JsonValueKind.Object && list.TryGetProperty("$values"u8, out var items) ? items : list;

    // The options can omit null and default values. A collection that was stored as null may be read back empty.
    private static bool IsSameLeaf(JsonElement stored, JsonElement rewritten) => (stored.ValueKind, rewritten.ValueKind) switch
    {
        (JsonValueKind.Null or JsonValueKind.False, JsonValueKind.Undefined) => true,
        (JsonValueKind.Null, JsonValueKind.Array) => rewritten.GetArrayLength() == 0,
        (JsonValueKind.Null, JsonValueKind.Object) => rewritten.GetPropertyCount() == 0,
        (JsonValueKind.Number, JsonValueKind.Undefined) => stored.TryGetDouble(out var number) && number == 0,
        (_, JsonValueKind.Undefined) => false,
        _ => JsonElement.DeepEquals(stored, rewritten),
    };

    private static bool IsCollection(JsonPropertyInfo property) =>
        StoredObjects.ContractOf(property)?.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;

    private static int CountItems(JsonElement collection) => Unwrap(collection) switch
    {
        { ValueKind: JsonValueKind.Array } list => list.GetArrayLength(),
        { ValueKind: JsonValueKind.Object } entries => entries.EnumerateObject().Count(static entry => !entry.NameEquals("$id"u8)),
        _ => 0,
    };

    private static JsonElement MemberOf(JsonElement owner, string name) => owner.TryGetProperty(name, out var value) ? value : default;

    private static Role RoleOf(JsonPropertyInfo property, JsonTypeInfo owner) => property switch
    {
        { Get: null } => Role.WithoutState,
        { Set: not null } when StoredObjects.IsPopulated(property, owner) && IsCollection(property) => Role.Populated,
        { Set: not null } or { AssociatedParameter: not null } => Role.Read,
        { AttributeProvider: null } => Role.WithoutState,
        _ when HasOwnState(property, owner) || MayExposeHiddenField(property, owner) => Role.Unread,
        _ when IsCollection(property) && !TypeMembers.DataFieldsOf(owner.Type).Any() => Role.OpaqueCollection,
        _ => Role.WithoutState,
    };

    private static bool HasOwnState(JsonPropertyInfo property, JsonTypeInfo owner) => property.AssociatedParameter is not null
        || property.AttributeProvider is not PropertyInfo { CanWrite: false } member
        || TypeMembers.IsAutomatic(member, owner.Type);

    /// <summary>
    /// A getter such as <c>Roles => _roles</c> looks like a computed one. It is certainly computed only if each field with data that it
    /// uses belongs to a stored property. Services and locks hold no data.
    /// </summary>
    private static bool MayExposeHiddenField(JsonPropertyInfo getter, JsonTypeInfo owner)
    {
        var stored = owner.Properties.Where(property => property.Get is not null && HasOwnState(property, owner)).ToList();
        var hidden = ExceptFieldsOf(stored, TypeMembers.FieldsOf(owner.Type));
        if (hidden.Count == 0 || GetterFields.Find(getter.AttributeProvider, owner.Type) is not { } used)
        {
            // Without the getter's code, an ignored member would make every computed property suspect, so leave those out.
            var ignored = owner.Properties.Where(static property => property.Get is null);
            return ExceptFieldsOf(stored.Concat(ignored), TypeMembers.DataFieldsOf(owner.Type)).Exists(field => HoldsData(field.FieldType));
        }

        used.ExceptWith(stored.SelectMany(property => GetterFields.Find(property.AttributeProvider, owner.Type) ?? []));
        return hidden.Exists(field => used.Contains(field.Name) && (HoldsData(field.FieldType) || WrapsData(field.FieldType)));

        bool HoldsData(Type type) =>
            type.IsValueType || typeof(IEnumerable).IsAssignableFrom(type) || getter.PropertyType.IsAssignableFrom(type);

        static bool WrapsData(Type type) => type.FullName != "System.Threading.Lock" && TypeMembers.DataFieldsOf(type).Any();
    }

    private static List<FieldInfo> ExceptFieldsOf(IEnumerable<JsonPropertyInfo> properties, IEnumerable<FieldInfo> fields)
    {
        var names = properties.Select(static property => BareNameOf(NameOf(property))).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. fields.Where(field => !names.Contains(BareNameOf(field.Name)))];
    }

    private static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    /// <summary>Removes what conventions and the compiler add to a field's name, as in <c>_roles</c> or <c>&lt;roles&gt;P</c>.</summary>
    private static string BareNameOf(string name) => name switch
    {
        ['<', .. var generated] => generated.Split('>')[0],
        ['m', '_', .. var rest] => rest,
        _ => name.TrimStart('_'),
    };

    private Role GetRole(JsonPropertyInfo property, JsonTypeInfo owner) => _roles.GetOrAdd(property, RoleOf, owner);

    private bool CanLose(JsonTypeInfo? contract, HashSet<JsonTypeInfo> visited)
    {
        var isNew = contract is not null && visited.Add(contract);
        return isNew && contract!.Kind switch
        {
            JsonTypeInfoKind.None => false,
            JsonTypeInfoKind.Object =>
                contract.Properties.Any(one => GetRole(one, contract) is Role.Unread or Role.OpaqueCollection or Role.Populated)
                || contract.Properties.Any(one => CanLose(StoredObjects.ContractOf(one), visited))
                || (contract.PolymorphismOptions?.DerivedTypes ?? [])
                    .Any(known => CanLose(contract.Options.GetTypeInfo(known.DerivedType), visited)),
            _ => IsAnyOf(Stacks, contract.Type) || CanLose(StoredObjects.ElementContractOf(contract), visited),
        };
    }

    /// <param name="stored">A part of the stored value.</param>
    /// <param name="rewritten">The same part after the round trip; undefined if it is missing.</param>
    /// <param name="declared">The value's contract; null if a converter writes it.</param>
    /// <param name="unread">The unread member that contains the value; null if there is none, so that the value itself may differ.</param>
    private string? FindLoss(JsonElement stored, JsonElement rewritten, JsonTypeInfo? declared, string? unread)
    {
        var contract = declared is null ? null : DerivedTypes.ContractOf(stored, declared);
        if (contract?.Kind == JsonTypeInfoKind.Enumerable)
        {
            (stored, rewritten) = (Unwrap(stored), Unwrap(rewritten));
        }

        var losses = (contract?.Kind, stored.ValueKind, rewritten.ValueKind) switch
        {
            (JsonTypeInfoKind.Object, JsonValueKind.Object, JsonValueKind.Object) =>
                StoredObjects.MembersOf(stored, declared!).Select(member => FindLossInMember(member, rewritten, contract!, unread)),
            (JsonTypeInfoKind.Dictionary, JsonValueKind.Object, JsonValueKind.Object) =>
                FindLossesInEntries(stored, rewritten, StoredObjects.ElementContractOf(contract!), unread),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array, JsonValueKind.Array) when IsAnyOf(Sets, contract!.Type) =>
                FindLossesInSet(stored, [.. rewritten.EnumerateArray()], StoredObjects.ElementContractOf(contract), unread),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array, JsonValueKind.Array) =>
                FindLossesInItems(stored, rewritten, contract!, IsAnyOf(Stacks, contract!.Type) ? $"The order of {contract.Type}" : unread),
            _ => [unread is null || IsSameLeaf(stored, rewritten) ? null : unread],
        };
        return losses.FirstOrDefault(static loss => loss is not null);
    }

    private IEnumerable<string?> FindLossesInEntries(JsonElement stored, JsonElement rewritten, JsonTypeInfo element, string? unread)
    {
        // Looking up each name in the element itself would take quadratic time.
        var entries = rewritten.EnumerateObject().ToLookup(static entry => entry.Name, static entry => entry.Value, StringComparer.Ordinal);
        return unread is not null && stored.GetPropertyCount() != entries.Count
            ? [unread]
            : stored.EnumerateObject().Select(entry => FindLoss(entry.Value, entries[entry.Name].FirstOrDefault(), element, unread));
    }

    private IEnumerable<string?> FindLossesInItems(JsonElement stored, JsonElement rewritten, JsonTypeInfo list, string? unread)
    {
        var element = StoredObjects.ElementContractOf(list);
        return unread is not null && stored.GetArrayLength() != rewritten.GetArrayLength()
            ? [unread]
            : stored.EnumerateArray().Zip(rewritten.EnumerateArray(), (before, after) => FindLoss(before, after, element, unread));
    }

    private IEnumerable<string?> FindLossesInSet(JsonElement stored, JsonElement[] rewritten, JsonTypeInfo element, string? unread)
    {
        if (unread is not null)
        {
            return stored.GetArrayLength() == rewritten.Length && stored.EnumerateArray().Select(IsKept).All(static isKept => isKept)
                ? []
                : [unread];
        }

        // Nothing identifies an element's counterpart, so each makes its own round trip. If it cannot, the position is the best guess.
        return CanLose(element)
            ? stored.EnumerateArray().Select((item, index) =>
                FindLoss(item, rewrite(item, element.Type) ?? rewritten.ElementAtOrDefault(index), element, unread: null))
            : [];

        // Starting at the same position takes linear time for a set that keeps its order.
        bool IsKept(JsonElement item, int index) => Enumerable.Range(index, rewritten.Length)
            .Any(other => FindLoss(item, rewritten[other % rewritten.Length], element, unread) is null);
    }

    private string? FindLossInMember(JsonProperty member, JsonElement rewritten, JsonTypeInfo owner, string? unread)
    {
        if (StoredObjects.FindProperty(owner, member.Name) is not { } property)
        {
            // The serializer writes extension data that has no setter, but never fills it.
            var unfilled = owner.Properties.FirstOrDefault(static one => one is { IsExtensionData: true, Get: not null, Set: null });
            return unfilled is null || member.Value.ValueKind == JsonValueKind.Null || rewritten.TryGetProperty(member.Name, out _)
                ? null
                : Describe(unfilled);
        }

        var after = MemberOf(rewritten, property.Name);
        return GetRole(property, owner) switch
        {
            Role.Populated when CountItems(after) > CountItems(member.Value) =>
                $"{Describe(property)} is populated, so it must have no initial items: its length",
            Role.Read or Role.Populated => FindLoss(member.Value, after, StoredObjects.ContractOf(property), unread),
            Role.Unread => FindLoss(member.Value, after, StoredObjects.ContractOf(property), unread ?? Describe(property)),
            Role.OpaqueCollection when CountItems(member.Value) > 0 && CountItems(after) == 0 => Describe(property),
            _ => null,
        };

        string Describe(JsonPropertyInfo lost) => $"{owner.Type.Name}.{NameOf(lost)}";
    }
}
