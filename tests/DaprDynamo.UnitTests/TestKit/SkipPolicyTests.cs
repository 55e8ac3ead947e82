using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Skipping;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace DaprDynamo.UnitTests.TestKit;

/// <summary>
/// Tests that a missing prerequisite skips a test locally but fails it in CI, so that a CI run cannot pass by skipping tests.
/// </summary>
public class SkipPolicyTests
{
    private const string Reason = "There is no 'no-such-program' on the path.";

    [Fact]
    public void Missing_program_skips_the_test_outside_CI() =>
        Assert.Equal(Reason, Assert.IsType<TestSkipped>(SkipPolicy.Apply(MissingProgram(), isCi: false)).Reason);

    [Fact]
    public void Missing_program_fails_the_test_in_CI()
    {
        var failure = Assert.IsType<TestFailed>(SkipPolicy.Apply(MissingProgram(), isCi: true));

        Assert.Contains(Reason, failure.Messages[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Test_that_is_marked_as_skipped_fails_in_CI() =>
        Assert.IsType<TestFailed>(SkipPolicy.Apply(new TestSkipped(AnyTest(), "Later."), isCi: true));

    [Fact]
    public void Test_is_skipped_in_CI_when_it_needs_a_program_that_CI_does_not_install() =>
        Assert.IsType<TestSkipped>(
            SkipPolicy.Apply(Failure(new InvalidOperationException(Needs.SkipEvenInCiMessagePrefix + Reason)), isCi: true));

    [Fact]
    public void Skip_policy_leaves_an_ordinary_test_failure_unchanged()
    {
        var failure = Failure(new InvalidOperationException(Reason));

        Assert.Same(failure, SkipPolicy.Apply(failure, isCi: false));
    }

    private static TestFailed MissingProgram() => Failure(Assert.Throws<InvalidOperationException>(() => Needs.Program("no-such-program")));

    private static TestFailed Failure(Exception exception) => new(AnyTest(), 0, "", exception);

    private static XunitTest AnyTest()
    {
        var assembly = new TestAssembly(Reflector.Wrap(typeof(SkipPolicyTests).Assembly));
        var type = new TestClass(new TestCollection(assembly, null, "collection"), Reflector.Wrap(typeof(SkipPolicyTests)));
        IMethodInfo method =
            Reflector.Wrap(typeof(SkipPolicyTests).GetMethod(nameof(Skip_policy_leaves_an_ordinary_test_failure_unchanged)));
        var testCase = new XunitTestCase(new NullMessageSink(), default, default, new TestMethod(type, method));
        return new XunitTest(testCase, "test");
    }
}
