using System.Reflection;
using GoQueue.Platform;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace GoQueue.Testing.Framework;

/// <summary>
/// The xunit framework of every test project. It fails a test in which a background task fails or a task's exception is never observed.
/// </summary>
public sealed class ObservingTestFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions
        )
        {
            using Runner runner = new(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> cases,
        IMessageSink diagnostics,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus,
            CancellationTokenSource cancellationTokenSource
        )
        {
            if (Type.GetType("Confluent.Kafka.Library, Confluent.Kafka") is { } kafka)
            {
                Librdkafka.Bind(kafka.Assembly); // Any test can be the first to use the library.
            }

            TaskFailures.Subscribe();
            RunSummary summary = await base.RunTestCollectionsAsync(messageBus, cancellationTokenSource);
            foreach (Exception failure in TaskFailures.Remaining())
            {
                // The console prints only the type field of this message.
                messageBus.QueueMessage(new ErrorMessage([], [failure.ToString()], [""], [""], [-1]));
            }

            return summary;
        }

        // The tests of a collection run one at a time, so a failure in a shared fixture belongs to the running test.
        protected override async Task<RunSummary> RunTestCollectionAsync(
            IMessageBus messageBus,
            ITestCollection testCollection,
            IEnumerable<IXunitTestCase> testCases,
            CancellationTokenSource cancellationTokenSource
        )
        {
            using ResultFilter filter = new(messageBus, TaskFailures.BeginScope(testCollection.DisplayName));
            RunSummary summary = await base.RunTestCollectionAsync(filter, testCollection, testCases, cancellationTokenSource);
            summary.Failed += filter.FailedCount;
            return summary;
        }
    }

    private sealed class ResultFilter(IMessageBus next, TaskFailures failures) : IMessageBus
    {
        public int FailedCount { get; private set; }

        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestStarting starting)
            {
                failures.BeginTest(starting.Test.DisplayName);
            }
            else if (message is ITestPassed passed && failures.EndTest() is { } failure)
            {
                FailedCount++;
                return next.QueueMessage(new TestFailed(passed.Test, passed.ExecutionTime, passed.Output, failure));
            }

            return next.QueueMessage(message);
        }

        public void Dispose()
        {
            // The assembly runner owns the next bus.
        }
    }
}
