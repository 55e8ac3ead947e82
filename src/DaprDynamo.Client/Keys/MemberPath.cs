using System.Buffers;
using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// The members, indexes and keys of an expression such as <c>x => x.Items[0].Price</c>. They become a JSON Pointer only when a client
/// sends the patch, because its serializer contracts have the stored names. Nothing here generates code, so it works with native AOT.
/// </summary>
internal sealed class MemberPath
{
    private readonly LambdaExpression _source;
    private readonly string? _parameterName;
    private readonly List<Step> _steps = [];

    /// <summary>Evaluates indexes and keys immediately, because a captured variable may change before the patch is sent.</summary>
    /// <exception cref="ArgumentException">The expression is not a chain of members and indexers.</exception>
    internal MemberPath(LambdaExpression path, [CallerArgumentExpression(nameof(path))] string? parameterName = null)
    {
        ArgumentNullException.ThrowIfNull(path, parameterName);
        _source = path;
        _parameterName = parameterName;
        AddSteps(path.Body);
    }

    /// <exception cref="NotSupportedException">The options do not store a step as a member, an element or an entry.</exception>
    internal PatchTarget Resolve(JsonSerializerOptions json)
    {
        var options = ValueJson.AmendedOptionsOf(json);
        var target = new PatchTarget("", _source.Parameters[0].Type);
        foreach (var step in _steps)
        {
            var owner = GetOwnerContract(target, step.Owner, options);
            target = (owner.Kind, step) switch
            {
                (JsonTypeInfoKind.Object, { Member: { } member }) => EnterMember(target, owner, member),
                (JsonTypeInfoKind.Enumerable, { Index: int index and >= 0 }) =>
                    target.Enter(index.ToString(CultureInfo.InvariantCulture), owner.ElementType!),
                (JsonTypeInfoKind.Dictionary, { Index: { } key }) => target.Enter(NameOf(key, options), owner.ElementType!),
                _ => throw CreateNotStoredException($"{owner.Type} is not stored with '{step.Member?.Name ?? step.Index}'"),
            };
        }

        return target;
    }

    /// <summary>Returns the position after the last element of the collection at this path.</summary>
    /// <inheritdoc cref="Resolve" path="/exception"/>
    internal PatchTarget ResolveEnd(JsonSerializerOptions json)
    {
        var target = Resolve(json);
        var list = GetOwnerContract(target, target.Type, ValueJson.AmendedOptionsOf(json));
        return list.Kind == JsonTypeInfoKind.Enumerable
            ? target.Enter("-", list.ElementType!)
            : throw CreateNotStoredException($"{list.Type} is not stored as an array");
    }

    /// <summary>A cast to a derived type adds members. A cast to a base or an interface must not hide the stored type's names.</summary>
    private static Type TypeOf(Expression owner) =>
        owner is UnaryExpression { Operand: var operand } && owner.Type.IsAssignableFrom(operand.Type) ? TypeOf(operand) : owner.Type;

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

    /// <summary>A derived type may have the setter or the constructor parameter that its base lacks.</summary>
    private static bool MayBeRead(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property is { Set: not null } or { AssociatedParameter: not null }
        || owner is { PolymorphismOptions: not null } or { Type.IsAbstract: true }
        || StoredObjects.IsPopulated(property, owner);

    private void AddSteps(Expression? node)
    {
        switch (node)
        {
            case ParameterExpression:
                break;
            case UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.TypeAs, Method: null } cast:
                AddSteps(cast.Operand);
                break;
            case MemberExpression { Member.Name: nameof(Nullable<>.Value), Expression: { } inner }
                when Nullable.GetUnderlyingType(inner.Type) is not null:
                AddSteps(inner);
                break;
            case MemberExpression { Expression: { } owner } access:
                AddStep(owner, access.Member, index: null);
                break;
            case BinaryExpression { NodeType: ExpressionType.ArrayIndex } element:
                AddStep(element.Left, member: null, Evaluate(element.Right));
                break;
            case MethodCallExpression { Method.Name: "get_Item", Object: { } owner, Arguments: [var index] }:
                AddStep(owner, member: null, Evaluate(index));
                break;
            default:
                throw CreateInvalidPathException(cause: null);
        }
    }

    private void AddStep(Expression owner, MemberInfo? member, object? index)
    {
        AddSteps(owner);
        _steps.Add(new(TypeOf(owner), member, index));
    }

    private object? Evaluate(Expression index)
    {
        Func<object?> getValue;
        try
        {
            getValue = Expression.Lambda<Func<object?>>(Expression.TypeAs(index, typeof(object))).Compile(preferInterpretation: true);
        }
        catch (InvalidOperationException usesParameter)
        {
            throw CreateInvalidPathException(usesParameter);
        }

        return getValue();
    }

    private JsonTypeInfo GetOwnerContract(PatchTarget owner, Type type, JsonSerializerOptions options) => owner.Converter is null
        ? StoredObjects.ContractOf(type, options)
        : throw CreateNotStoredException($"a converter writes '{owner.Pointer}'");

    private PatchTarget EnterMember(PatchTarget target, JsonTypeInfo owner, MemberInfo member)
    {
        var property = owner.Properties.FirstOrDefault(property => property is { Get: not null, IsExtensionData: false }
            && (property.AttributeProvider as MemberInfo)?.Name == member.Name);
        return property is null
            ? throw CreateNotStoredException($"{owner.Type} is not stored with '{member.Name}'")
            : target.Enter(property.Name, property.PropertyType) with
            {
                Converter = property.CustomConverter,
                NumberHandling = property.NumberHandling ?? owner.NumberHandling,
                IsIgnoredByReads = target.IsIgnoredByReads || !MayBeRead(property, owner),
            };
    }

    private ArgumentException CreateInvalidPathException(Exception? cause) => new(
        $"'{_source}' is not a path. Use only properties, fields, and indexers whose argument does not depend on the value.",
        _parameterName,
        cause);

    private NotSupportedException CreateNotStoredException(string reason) =>
        new($"The path '{_source}' cannot be patched, because {reason}. Pass a JSON Pointer as a string instead.");

    /// <summary>Selects either a member or an index (or key) of a value of the type <paramref name="Owner"/>.</summary>
    private readonly record struct Step(Type Owner, MemberInfo? Member, object? Index);
}
