using DaprDynamo.TestKit.Processes;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace DaprDynamo.TestKit.Skipping;

/// <summary>
/// Decides whether a test whose prerequisite is missing is skipped or fails. In CI it fails, because a skip would let the build pass
/// without running the test.
/// </summary>
public static class SkipPolicy
{
    /// <summary>
    /// Returns the test result to report: a skip if a prerequisite was missing, a failure if that skip is not allowed in CI, or else
    /// xunit's own result.
    /// </summary>
    public static IMessageSinkMessage Apply(IMessageSinkMessage message, bool isCi) => message switch
    {
        ITestFailed failed when ReasonAfter(Needs.SkipEvenInCiMessagePrefix, failed) is { } reason => new TestSkipped(failed.Test, reason),
        ITestFailed failed when ReasonAfter(Needs.SkipMessagePrefix, failed) is { } reason => Skip(failed.Test, reason, isCi),
        ITestSkipped skipped => Skip(skipped.Test, skipped.Reason, isCi),
        _ => message,
    };

    private static IMessageSinkMessage Skip(ITest test, string reason, bool isCi) => isCi
        ? new TestFailed(test, 0, "", new InvalidOperationException($"CI must not skip this test. {reason}"))
        : new TestSkipped(test, reason);

    private static string? ReasonAfter(string token, ITestFailed failed) =>
        Array.Find(failed.Messages, text => text.StartsWith(token, StringComparison.Ordinal))?[token.Length..];
}
