using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Replication;
using GoQueue.Testing;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Tests;

public sealed class FailedTaskTests
{
    private readonly ErrorLog log = new();

    [Fact]
    public async Task An_exception_after_a_lease_expires_is_logged_and_counted_and_the_message_is_redelivered()
    {
        TimeSpan visibility = TimeSpan.FromSeconds(30);
        ReplicaOptions faulty = new() { Bugs = DeliberateBugs.ThrowAfterExpiry };
        await using TestBroker broker = TestBroker.Open(
            configure: options => options with { Replication = options.Replication with { Replica = faulty } },
            logger: log
        );
        long failures = 0;
        using MeterListener listener = new();
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => Interlocked.Add(ref failures, count));
        listener.EnableMeasurementEvents(broker.Metrics.TaskFailures);
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("acknowledged", "expired"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.NextAsync(visibility));
        await worker.NextAsync(visibility);

        broker.Time.Advance(visibility);
        await broker.WhileTimePassesAsync(async () => Assert.Equal("expired", (await worker.NextAsync(TimeSpan.FromHours(1))).Value));

        await Eventually.TrueAsync(() => Interlocked.Read(ref failures) == 1, "the failure is counted");
        (string message, Exception? failure) = Assert.Single(log.Entries);
        Assert.Equal("A background task failed: ending expired leases", message);
        Assert.IsType<PlantedException>(failure);
    }

    [Fact]
    public void A_task_that_fails_later_is_logged()
    {
        TaskCompletionSource<int> work = new();
        new TaskObserver(log, failures: null).Observe(new ValueTask<int>(work.Task), "a test");

        work.SetException(new PlantedException());

        Assert.IsType<PlantedException>(Assert.Single(log.Entries).Failure);
    }

    [Fact]
    public void Cancellation_and_disposal_are_not_failures()
    {
        TaskObserver tasks = new(log, failures: null);

        tasks.Observe(Task.FromCanceled(new CancellationToken(canceled: true)), "a test");
        tasks.Observe(Task.FromException(new ObjectDisposedException("the metadata log")), "a test");

        Assert.Empty(log.Entries);
    }

    [Fact]
    public void Observing_a_completed_task_allocates_nothing()
    {
        TaskObserver tasks = new(log, failures: null);

        Assert.Equal(0, Allocated.By(() => tasks.Observe(Task.CompletedTask, "a test")));
        Assert.Equal(0, Allocated.By(() => tasks.Observe(new ValueTask<long>(long.MaxValue), "a test")));
    }

    private sealed class ErrorLog : ILogger
    {
        public ConcurrentQueue<(string Message, Exception? Failure)> Entries { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Entries.Enqueue((formatter(state, exception), exception));
    }
}
