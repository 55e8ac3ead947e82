using System.Linq.Expressions;

namespace DaprDynamo.Client.Filters;

/// <summary>Finds and evaluates the parts of a predicate that do not depend on the stored value, such as captured variables.</summary>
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
