using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace DaprDynamo.TestKit.Skipping;

/// <summary>
/// Extends xunit so that a running test can skip itself if a prerequisite is missing: see <see cref="Processes.Needs"/> and
/// <see cref="SkipPolicy"/>. The <see cref="ReleaseCheck"/> decides which tests are discovered: the others are neither run nor reported as
/// skipped.
/// </summary>
public sealed class SkippingTestFramework(IMessageSink messages) : XunitTestFramework(messages)
{
    /// <inheritdoc/>
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    /// <inheritdoc/>
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkDiscoverer(assembly, sources, diagnostics)
    {
        private readonly bool _isReleaseCheck = ReleaseCheck.IsRunning;

        protected override bool FindTestsForType(
            ITestClass testClass, bool includeSourceInformation, IMessageBus messageBus, ITestFrameworkDiscoveryOptions discoveryOptions) =>
            base.FindTestsForType(testClass, includeSourceInformation, new SelectingBus(messageBus, _isReleaseCheck), discoveryOptions);
    }

    private sealed class SelectingBus(IMessageBus inner, bool isReleaseCheck) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestCaseDiscoveryMessage found && ReleaseCheck.Includes(found.TestCase.Traits) != isReleaseCheck)
            {
                return true;
            }

            return inner.QueueMessage(message);
        }

        public void Dispose()
        {
            // Do nothing: xunit owns the wrapped message bus, and disposes it itself.
        }
    }

    private sealed class Executor(AssemblyName assemblyName, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assemblyName, sources, diagnostics)
    {
        protected override ITestFrameworkDiscoverer CreateDiscoverer() =>
            new Discoverer(AssemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions) =>
            base.RunTestCases(testCases, new Sink(executionMessageSink), executionOptions);
    }

    private sealed class Sink(IMessageSink inner) : Xunit.LongLivedMarshalByRefObject, IMessageSink
    {
        private static readonly bool IsCi = Environment.GetEnvironmentVariable("CI") == "true";

        public bool OnMessage(IMessageSinkMessage message) => inner.OnMessage(SkipPolicy.Apply(message, IsCi));
    }
}
