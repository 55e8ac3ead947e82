using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Sdk;

namespace DaprDynamo.UnitTests.TestKit;

public class NeedsTests
{
    [Theory]
    [InlineData(false, typeof(SkipException))]
    [InlineData(true, typeof(InvalidOperationException))]
    public void Missing_program_skips_a_test_but_fails_it_in_CI(bool isCi, Type expected)
    {
        var exception = Needs.Missing("There is no 'consul'.", isCi);

        Assert.IsType(expected, exception);
        Assert.Contains("consul", exception.Message, StringComparison.Ordinal);
    }
}
