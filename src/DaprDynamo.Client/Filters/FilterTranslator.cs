using System.Collections;
using System.Linq.Expressions;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client.Filters;

/// <summary>
/// Translates a C# predicate to the filter of a list. It accepts only what selects the same values as the predicate would in memory.
/// Nothing here generates code, so it works with native AOT.
/// </summary>
/// <param name="current">The parameter that is <c>@</c>: that of the whole predicate, or that of <c>Any</c> or <c>All</c>.</param>
/// <param name="values">Has the stored names and forms.</param>
internal sealed class FilterTranslator(ParameterExpression current, ValueJson values)
{
    // JSONPath has no test of a value's type. A negation alone would also select values that the caller cannot read as its class.
    private static readonly FilterText IsNoObject = new("@ >= '' || @ >= 0 || @ < 0 || @ == true || @ == false || @ == null || @[0]", true);

    /// <exception cref="NotSupportedException">The predicate has no exact translation.</exception>
    internal static string Translate(LambdaExpression predicate, ValueJson values)
    {
        ArgumentNullException.ThrowIfNull(predicate);
        var filter = TranslateBody(predicate, values);
        var isObject = values.MembersOf(predicate.Parameters[0].Type).Kind == JsonTypeInfoKind.Object;
        var needsGuard = isObject && (filter == FilterText.Always || filter.Text.Contains('!', StringComparison.Ordinal));
        return (needsGuard ? filter.And(IsNoObject.Not()) : filter).Text;
    }

    private static FilterText TranslateBody(LambdaExpression test, ValueJson values) =>
        new FilterTranslator(test.Parameters[0], values).Translate(test.Body);

    private static NotSupportedException Unsupported(Expression part, string reason) =>
        new($"'{part}' cannot be part of a filter, because {reason}.");

    /// <summary>The compiler turns an array into a span before it calls <c>Contains</c>, and an interpreter cannot hold a span.</summary>
    private static Expression WithoutSpan(Expression collection) => collection switch
    {
        MethodCallExpression { Method.Name: "op_Implicit", Type.IsByRefLike: true, Arguments: [var array] } => WithoutSpan(array),
        UnaryExpression { NodeType: ExpressionType.Convert } cast when cast.Type.IsByRefLike || cast.Type == cast.Operand.Type =>
            WithoutSpan(cast.Operand),
        _ => collection,
    };

    private FilterText Translate(Expression test) => test switch
    {
        _ when !ExpressionValues.UsesParameter(test) => ExpressionValues.Evaluate(test) is true ? FilterText.Always : FilterText.Never,
        BinaryExpression { NodeType: ExpressionType.AndAlso or ExpressionType.OrElse, Method: null } junction => Join(junction),
        UnaryExpression { NodeType: ExpressionType.Not, Method: null } not => Translate(not.Operand).Not(),
        BinaryExpression { NodeType: ExpressionType.NotEqual } comparison => Compare(comparison, ExpressionType.Equal).Not(),
        BinaryExpression comparison when ValueComparison.IsSupported(comparison.NodeType) => Compare(comparison, comparison.NodeType),
        MemberExpression { Member.Name: nameof(Nullable<>.HasValue), Expression: { } inner }
            when Nullable.GetUnderlyingType(inner.Type) is not null => Compare(inner, ExpressionType.Equal, constant: null).Not(),
        MethodCallExpression { Method.Name: not "get_Item" } call => TranslateCall(call),
        _ => Compare(test, ExpressionType.Equal, constant: true),
    };

    /// <summary>Short-circuits as C# does, so that <c>site == null || d.Site == site.Name</c> does not evaluate the name.</summary>
    private FilterText Join(BinaryExpression junction)
    {
        var left = Translate(junction.Left);
        return junction.NodeType == ExpressionType.AndAlso
            ? left == FilterText.Never ? left : left.And(Translate(junction.Right))
            : left == FilterText.Always ? left : left.Or(Translate(junction.Right));
    }

    private FilterText Compare(BinaryExpression comparison, ExpressionType relation)
    {
        var isMirrored = !ExpressionValues.UsesParameter(comparison.Left);
        var (member, other) = isMirrored ? (comparison.Right, comparison.Left) : (comparison.Left, comparison.Right);
        return ExpressionValues.UsesParameter(other)
            ? throw Unsupported(comparison, "both sides depend on the value")
            : Compare(member, isMirrored ? ValueComparison.Mirror(relation) : relation, ExpressionValues.Evaluate(other));
    }

    private FilterText Compare(Expression operand, ExpressionType relation, object? constant)
    {
        var member = operand;
        while (member is UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked } cast
            && ValueComparison.IsExactConversion(cast.Operand.Type, cast.Type))
        {
            member = cast.Operand;
        }

        var (path, target) = Resolve(member);
        return new ValueComparison(path, target, values).Translate(relation, constant, OmissionsOf(member))
            ?? throw Unsupported(operand, $"the stored form of a {target.Type} does not allow this comparison");
    }

    private FilterText TranslateCall(MethodCallExpression call)
    {
        var owner = call.Method.DeclaringType;
        var isStandard = owner == typeof(Enumerable) || owner == typeof(MemoryExtensions)
            || owner?.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;
        Expression[] arguments = call.Object is null ? [.. call.Arguments] : [call.Object, .. call.Arguments];
        return (isStandard ? call.Method.Name : null, arguments) switch
        {
            ("Any", [var list]) => AnyOf(list, FilterText.Always),
            ("Any", [var list, LambdaExpression test]) => AnyOf(list, TranslateBody(test, values)),
            ("All", [var list, LambdaExpression test]) => AnyOf(list, TranslateBody(test, values).Not()).Not(),
            ("Contains", [_, _] or [_, _, ConstantExpression { Value: null }]) =>
                Contains(WithoutSpan(arguments[0]), arguments[1], call.Method.GetParameters()[call.Object is null ? 1 : 0].ParameterType),
            _ => throw Unsupported(call, "the only supported methods are Any, All and Contains of a collection"),
        };
    }

    private FilterText Contains(Expression list, Expression item, Type elementType)
    {
        if (!ExpressionValues.UsesParameter(item))
        {
            var element = Expression.Parameter(elementType, "element");
            var ofElement = new FilterTranslator(element, values);
            return AnyOf(list, ofElement.Compare(element, ExpressionType.Equal, ExpressionValues.Evaluate(item)));
        }

        // A set may have a comparer of its own.
        return !ExpressionValues.UsesParameter(list) && ExpressionValues.Evaluate(list) is IList candidates
            ? candidates.Cast<object?>().Aggregate(FilterText.Never, (any, each) => any.Or(Compare(item, ExpressionType.Equal, each)))
            : throw Unsupported(list, "the candidates must be an array or a list that does not depend on the value");
    }

    private FilterText AnyOf(Expression list, FilterText test)
    {
        var (path, target) = Resolve(list);
        var isPlainArray = target is { Converter: null, NumberHandling: null }
            && values.MembersOf(target.Type).Kind == JsonTypeInfoKind.Enumerable;
        var hasInitialElements = OmissionsOf(list).Any(static omitted => omitted.Value is IEnumerable items && items.Cast<object?>().Any());
        return isPlainArray && !hasInitialElements
            ? new($"{path}[?{test.Text}]")
            : throw Unsupported(list, "it is not stored as a plain array, or a read fills it with initial elements");
    }

    /// <summary>
    /// The serializer's options, or an older version of the class, may have left out a member or one of its owners. Returns a test for each
    /// of those cases, with the value that a read then gives the member.
    /// </summary>
    private IEnumerable<(FilterText Test, object? Value)> OmissionsOf(Expression member)
    {
        for (var part = member; ExpressionValues.OwnerOf(part) is { } owner; part = owner)
        {
            var (path, target) = Resolve(part);
            if (target.Member is not null && ExpressionValues.TryEvaluateWith(member, part, target.ReadValueIfMissing(), out var value))
            {
                var ownerPath = Resolve(owner).Path;
                yield return (new(owner == current ? $"!{path}" : $"!{path} && {ownerPath} && {ownerPath} != null"), value);
            }
        }
    }

    private (string Path, PatchTarget Target) Resolve(Expression member)
    {
        MemberPath steps;
        try
        {
            steps = new(member, current);
        }
        catch (ArgumentException)
        {
            throw Unsupported(member, $"it is not a path from '{current.Name}' without an operator or an inexact cast");
        }

        var path = new StringBuilder("@");
        var target = steps.Resolve(values, path);
        return (path.ToString(), target);
    }
}
