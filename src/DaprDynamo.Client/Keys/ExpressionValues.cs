using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;

namespace DaprDynamo.Client.Keys;

/// <summary>Finds and evaluates the parts of an expression that do not depend on the stored value, such as captured variables.</summary>
internal static class ExpressionValues
{
    /// <summary>Returns whether an expression uses a parameter that none of its own lambdas declares.</summary>
    internal static bool UsesParameter(Expression expression)
    {
        var finder = new ParameterFinder();
        finder.Visit(expression);
        return finder.HasFound;
    }

    internal static object? Evaluate(Expression expression) =>
        Expression.Lambda<Func<object?>>(Expression.Convert(expression, typeof(object))).Compile(preferInterpretation: true)();

    /// <summary>Evaluates a chain of members and indexers as if one of its parts had a given value.</summary>
    /// <returns>False if the rest of the chain does not exist in that value.</returns>
    internal static bool TryEvaluateWith(Expression chain, Expression part, object? value, out object? result)
    {
        try
        {
            result = Evaluate(new Replacer(part, Expression.Constant(value, part.Type)).Visit(chain));
            return true;
        }
        catch (Exception failure) when (failure is NullReferenceException or ArgumentException or InvalidOperationException
            or KeyNotFoundException or IndexOutOfRangeException)
        {
            result = null;
            return false;
        }
    }

    /// <summary>Returns the object whose member or element an expression selects; null if it selects none.</summary>
    internal static Expression? OwnerOf(Expression part) => part switch
    {
        MemberExpression member => member.Expression,
        BinaryExpression element => element.Left,
        _ => (part as MethodCallExpression)?.Object,
    };

    private sealed class Replacer(Expression part, Expression replacement) : ExpressionVisitor
    {
        [return: NotNullIfNotNull(nameof(node))]
        public override Expression? Visit(Expression? node) => node == part ? replacement : base.Visit(node);
    }

    private sealed class ParameterFinder : ExpressionVisitor
    {
        private readonly HashSet<ParameterExpression> _declared = [];

        internal bool HasFound { get; private set; }

        protected override Expression VisitLambda<T>(Expression<T> node)
        {
            _declared.UnionWith(node.Parameters);
            return base.VisitLambda(node);
        }

        protected override Expression VisitParameter(ParameterExpression node)
        {
            HasFound |= !_declared.Contains(node);
            return node;
        }
    }
}
