using DaprDynamo.Core.Transactions;
using Xunit;

namespace DaprDynamo.UnitTests.Transactions;

public class EvaluationWindowTests
{
    [Fact]
    public void Intersection_is_empty_exactly_if_no_moment_lies_in_both_windows()
    {
        var moments = Enumerable.Range(0, 6).ToList();
        var windows = moments.SelectMany(from => moments.Select(until => new EvaluationWindow(from, until))).ToList();

        Assert.All(windows.SelectMany(a => windows.Select(b => (a, b))), pair => Assert.Equal(
            !moments.Exists(moment => Contains(pair.a, moment) && Contains(pair.b, moment)), pair.a.Intersect(pair.b).IsEmpty));

        static bool Contains(EvaluationWindow window, int ms) => window.FromMs <= ms && (window.UntilMs == 0 || ms < window.UntilMs);
    }
}
