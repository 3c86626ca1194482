using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using GoQueue.Threading;

namespace GoQueue.Testing.Framework;

/// <summary>Collects the exceptions of tasks that no caller awaits, and attributes each to the test in which it was thrown.</summary>
/// <remarks>
/// The broker reports a failed background task immediately. The runtime reports an unobserved exception only when it finalizes the task.
/// A task that outlives its test therefore appears in <see cref="Remaining"/>, with the name of that test.
/// </remarks>
public sealed class TaskFailures
{
    private static readonly AsyncLocal<TaskFailures?> Scope = new();
    private static readonly ConditionalWeakTable<Exception, Test> Origins = [];
    private static readonly ConcurrentDictionary<Exception, Test?> Unreported = new();

    private volatile Test current;

    private TaskFailures(string name) => current = new Test(name);

    /// <summary>Attributes the exceptions of the calling flow, and of all work that it starts, to the returned scope.</summary>
    public static TaskFailures BeginScope(string name) => Scope.Value = new TaskFailures(name);

    /// <summary>Declares that the running test plants a bug in the broker, which can fail any task.</summary>
    public static void ExpectFromPlantedBug() => Scope.Value!.current.PlantsBug = true;

    public void BeginTest(string name) => current = new Test(name);

    /// <summary>Returns the failures since <see cref="BeginTest"/>, or null.</summary>
    public AggregateException? EndTest()
    {
        if (current.HasThrown)
        {
            // The test's objects cannot be older than the number of collections during the test. A full collection costs far more.
            FinalizeTasks(Math.Min(GC.CollectionCount(0) - current.CollectionsAtStart, GC.MaxGeneration));
        }

        Exception[] failures =
        [
            .. Unreported.Where(entry => entry.Value == current && Unreported.TryRemove(entry)).Select(entry => entry.Key),
        ];
        return failures.Length == 0 ? null : new AggregateException("A background task failed.", failures);
    }

    internal static void Subscribe()
    {
        AppDomain.CurrentDomain.FirstChanceException += static (_, thrown) =>
        {
            if (thrown.Exception is not OperationCanceledException && Scope.Value?.current is { } test)
            {
                test.HasThrown = true;
                Origins.TryAdd(thrown.Exception, test);
            }
        };
        TaskScheduler.UnobservedTaskException += static (_, unobserved) =>
        {
            foreach (Exception failure in unobserved.Exception.InnerExceptions)
            {
                Record(failure);
            }
        };
        DiagnosticListener.AllListeners.Subscribe(new BrokerObserver());
    }

    internal static IEnumerable<Exception> Remaining()
    {
        FinalizeTasks(GC.MaxGeneration);
        return Unreported.Select(static entry => new AggregateException(
            $"A background task failed in {entry.Value?.Name ?? "an unknown test"}.",
            entry.Key
        ));
    }

    private static void Record(Exception failure)
    {
        Test? test = Origins.TryGetValue(failure, out Test? origin) ? origin : Scope.Value?.current;

        // A simulated crash ends its process, including the code that awaits a failed operation of the virtual disk.
        bool isDiskFault = failure is IOException && failure.StackTrace?.Contains(".Directories.Virtual", StringComparison.Ordinal) == true;
        bool isPlanted = failure.GetType().Name is "PlantedException" or "VirtualCrashException" || test is { PlantsBug: true };
        if (!isDiskFault && !isPlanted && !DotNextSignals.IsSignal(failure))
        {
            Unreported.TryAdd(failure, test);
        }
    }

    private static void FinalizeTasks(int generation)
    {
        GC.Collect(generation);
        GC.WaitForPendingFinalizers();
    }

    private sealed class Test(string name)
    {
        public string Name => name;

        public int CollectionsAtStart { get; } = GC.CollectionCount(0);

        public bool HasThrown { get; set; }

        public bool PlantsBug { get; set; }
    }

    private sealed class BrokerObserver : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "GoQueue.Tasks")
            {
                value.Subscribe(this);
            }
        }

        public void OnNext(KeyValuePair<string, object?> value) => Record((Exception)value.Value!);

        public void OnError(Exception error) => Record(error);

        public void OnCompleted()
        {
            // The listener lives as long as the process.
        }
    }
}
