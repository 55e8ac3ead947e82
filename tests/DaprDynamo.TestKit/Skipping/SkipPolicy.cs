using DaprDynamo.TestKit.Processes;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace DaprDynamo.TestKit.Skipping;

/// <summary>Decides whether a test that cannot run is skipped or fails. A skip in CI would let a run pass without having tested.</summary>
public static class SkipPolicy
{
    /// <summary>Returns the result to report in place of xunit's own.</summary>
    public static IMessageSinkMessage Apply(IMessageSinkMessage message, bool isCi) => message switch
    {
        ITestFailed failed when ReasonAfter(Needs.OptionalToken, failed) is { } reason => new TestSkipped(failed.Test, reason),
        ITestFailed failed when ReasonAfter(Needs.SkipToken, failed) is { } reason => Skip(failed.Test, reason, isCi),
        ITestSkipped skipped => Skip(skipped.Test, skipped.Reason, isCi),
        _ => message,
    };

    private static IMessageSinkMessage Skip(ITest test, string reason, bool isCi) => isCi
        ? new TestFailed(test, 0, "", new InvalidOperationException($"CI must not skip this test. {reason}"))
        : new TestSkipped(test, reason);

    private static string? ReasonAfter(string token, ITestFailed failed) =>
        Array.Find(failed.Messages, text => text.StartsWith(token, StringComparison.Ordinal))?[token.Length..];
}
