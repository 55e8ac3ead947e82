using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// The members, indexes and keys of an expression such as <c>x => x.Items[0].Price</c>. They become a JSON Pointer only when a client
/// sends the patch, because its serializer contracts have the stored names. Nothing here generates code, so it works with native AOT.
/// </summary>
internal sealed class MemberPath
{
    // Only in these is an index the stored position, and a key the stored name. A keyed collection, for example, looks its index up.
    private static readonly Type[] Lists =
    [
        typeof(List<>), typeof(IList<>), typeof(IReadOnlyList<>), typeof(Collection<>), typeof(ObservableCollection<>),
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(IImmutableList<>),
    ];

    private static readonly Type[] Dictionaries =
    [
        typeof(Dictionary<,>), typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>), typeof(SortedDictionary<,>),
        typeof(ConcurrentDictionary<,>), typeof(ImmutableDictionary<,>), typeof(IImmutableDictionary<,>),
    ];

    // These read an appended element as if it had been added. A stack, for example, does not.
    private static readonly Type[] Appendable =
    [
        .. Lists, typeof(IEnumerable<>), typeof(ICollection<>), typeof(IReadOnlyCollection<>), typeof(HashSet<>), typeof(ISet<>),
        typeof(SortedSet<>), typeof(ImmutableHashSet<>),
    ];

    private readonly Expression _source;
    private readonly ParameterExpression _root;
    private readonly bool _isOfFilter;
    private readonly string? _parameterName;
    private readonly List<Step> _steps = [];

    /// <summary>Evaluates indexes and keys immediately, because a captured variable may change before the patch is sent.</summary>
    /// <exception cref="ArgumentException">The expression is not a chain of members and indexers.</exception>
    internal MemberPath(LambdaExpression path, [CallerArgumentExpression(nameof(path))] string? parameterName = null)
    {
        ArgumentNullException.ThrowIfNull(path, parameterName);
        (_source, _root) = (path, path.Parameters[0]);
        _parameterName = parameterName;

        // The compiler boxes the selected value, or widens it to the parameter's type. Any other cast could fail in C#.
        AddSteps(path.Body is UnaryExpression { NodeType: ExpressionType.Convert, Method: null, Operand: var selected }
            && path.Body.Type.IsAssignableFrom(selected.Type) ? selected : path.Body);
    }

    /// <summary>Reads a path in a filter.</summary>
    /// <exception cref="ArgumentException">The expression is not a chain of members and indexers that starts at the root.</exception>
    internal MemberPath(Expression member, ParameterExpression root)
    {
        (_source, _root, _isOfFilter) = (member, root, true);
        AddSteps(member);
    }

    /// <summary>Returns a text as a string literal of JSON and of JSONPath.</summary>
    /// <exception cref="ArgumentException">The text has an unpaired surrogate.</exception>
    internal static string Quote(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    /// <exception cref="NotSupportedException">The options do not store a step as a member, an element or an entry.</exception>
    internal PatchTarget Resolve(ValueJson values) => Resolve(values, jsonPath: null);

    /// <summary>Also appends the steps to a JSONPath, which unlike a pointer distinguishes an index from a name.</summary>
    /// <inheritdoc cref="Resolve(ValueJson)" path="/exception"/>
    internal PatchTarget Resolve(ValueJson values, StringBuilder? jsonPath)
    {
        if (values.Options.ReferenceHandler is { } handler && handler != ReferenceHandler.IgnoreCycles)
        {
            throw CreateNotStoredException("the options preserve references");
        }

        var target = new PatchTarget("", _root.Type);
        foreach (var step in _steps)
        {
            var owner = GetOwnerContract(target, values);
            target = (owner.Kind, step) switch
            {
                (JsonTypeInfoKind.Object, { Member: { } member }) => EnterMember(target, owner, member),
                (JsonTypeInfoKind.Enumerable, { Index: int index and >= 0 }) when IsAnyOf(Lists, owner.Type) =>
                    target.Enter(index.ToString(CultureInfo.InvariantCulture), owner.ElementType!),
                (JsonTypeInfoKind.Dictionary, { Index: { } key }) when IsAnyOf(Dictionaries, owner.Type) =>
                    target.Enter(NameOf(key, values.Options), owner.ElementType!),
                _ => throw CreateNotStoredException($"{owner.Type} is not stored with '{step.Member?.Name ?? step.Index}'"),
            };

            // A dictionary's key ignores case only if it is parsed, whatever the options say about the names of members.
            var ignoresCase = step.Member is null ? step.Index is Guid or Enum : values.Options.PropertyNameCaseInsensitive;
            jsonPath?.Append(ignoresCase ? "[~" : "[").Append(owner.Kind == JsonTypeInfoKind.Enumerable ? target.Name : Quote(target.Name))
                .Append(']');
        }

        return target;
    }

    /// <summary>Returns the position after the last element of the collection at this path.</summary>
    /// <inheritdoc cref="Resolve(ValueJson)" path="/exception"/>
    internal PatchTarget ResolveEnd(ValueJson values)
    {
        var target = Resolve(values);
        var list = GetOwnerContract(target, values);
        return list.Kind == JsonTypeInfoKind.Enumerable && IsAnyOf(Appendable, list.Type)
            ? target.Enter("-", list.ElementType!)
            : throw CreateNotStoredException($"{list.Type} is not a standard list or set");
    }

    private static bool IsAnyOf(Type[] definitions, Type type) =>
        type.IsArray || (type.IsGenericType && definitions.Contains(type.GetGenericTypeDefinition()));

    /// <summary>Lets the serializer write a dictionary's key, so that the key policy and the key's converter apply.</summary>
    private static string NameOf(object key, JsonSerializerOptions options)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        JsonMetadataServices.ObjectConverter.WriteAsPropertyName(writer, key, options);
        writer.WriteNullValue();
        writer.WriteEndObject();
        writer.Flush();
        using var document = JsonDocument.Parse(buffer.WrittenMemory);
        return document.RootElement.EnumerateObject().Single().Name;
    }

    private void AddSteps(Expression? node)
    {
        switch (node)
        {
            case ParameterExpression when node == _root:
                break;
            case MemberExpression { Member.Name: nameof(Nullable<>.Value), Expression: { } inner }
                when Nullable.GetUnderlyingType(inner.Type) is not null:
                AddSteps(inner);
                break;
            case MemberExpression { Expression: { } owner } access:
                AddStep(owner, access.Member, index: null);
                break;
            case BinaryExpression { NodeType: ExpressionType.ArrayIndex } element:
                AddStep(element.Left, member: null, IndexOf(element.Right));
                break;
            case MethodCallExpression { Method.Name: "get_Item", Object: { } owner, Arguments: [var index] }:
                AddStep(owner, member: null, IndexOf(index));
                break;
            default:
                throw CreateInvalidPathException();
        }
    }

    private void AddStep(Expression owner, MemberInfo? member, object? index)
    {
        AddSteps(owner);
        _steps.Add(new(member, index));
    }

    private object? IndexOf(Expression index) =>
        ExpressionValues.UsesParameter(index) ? throw CreateInvalidPathException() : ExpressionValues.Evaluate(index);

    private JsonTypeInfo GetOwnerContract(PatchTarget owner, ValueJson values) => owner.Converter is null
        ? values.MembersOf(owner.Type)
        : throw CreateNotStoredException($"a converter writes '{owner.Pointer}'");

    private PatchTarget EnterMember(PatchTarget target, JsonTypeInfo owner, MemberInfo member)
    {
        var property = owner.Properties.FirstOrDefault(property => property is { Get: not null, IsExtensionData: false }
            && (property.AttributeProvider as MemberInfo)?.Name == member.Name);
        return property is null || ValueContracts.IsOnlyStored(property, owner)
            ? throw CreateNotStoredException($"{owner.Type} does not store '{member.Name}' and read it back")
            : target.Enter(property.Name, property.PropertyType) with
            {
                Converter = property.CustomConverter,
                NumberHandling = property.NumberHandling ?? owner.NumberHandling,
                Member = (property, owner),
            };
    }

    private ArgumentException CreateInvalidPathException() => new(
        $"'{_source}' is not a path. Use only properties, fields, and indexers whose argument does not depend on the value, and no cast.",
        _parameterName);

    private NotSupportedException CreateNotStoredException(string reason) => new(_isOfFilter
        ? $"'{_source}' cannot be part of a filter, because {reason}."
        : $"The path '{_source}' cannot be patched, because {reason}. Use UpdateAsync, or pass a JSON Pointer as a string.");

    /// <summary>Selects either a member or an index (or key).</summary>
    private readonly record struct Step(MemberInfo? Member, object? Index);
}
