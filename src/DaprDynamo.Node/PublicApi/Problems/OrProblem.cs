using System.Diagnostics.CodeAnalysis;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>Either a value, or the problem that prevented it.</summary>
/// <typeparam name="T">A class, because a union would box a struct.</typeparam>
internal readonly union OrProblem<T>(T, Problem)
    where T : class
{
    /// <summary>Separates the cases for a caller that returns early, because a failed pattern does not bind the other case.</summary>
    /// <returns>False if this is a problem.</returns>
    internal bool TryGet([NotNullWhen(true)] out T? value, [NotNullWhen(false)] out Problem? problem)
    {
        problem = Value as Problem;
        value = problem is null ? (T?)Value : null;
        return value is not null;
    }
}
