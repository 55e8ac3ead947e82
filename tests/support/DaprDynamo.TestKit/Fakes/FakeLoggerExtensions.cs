using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace DaprDynamo.TestKit.Fakes;

public static class FakeLoggerExtensions
{
    /// <summary>Returns the messages of the warnings that have been logged so far.</summary>
    public static List<string> Warnings(this FakeLogger logger) =>
        [.. logger.Collector.GetSnapshot().Where(record => record.Level == LogLevel.Warning).Select(record => record.Message)];
}
