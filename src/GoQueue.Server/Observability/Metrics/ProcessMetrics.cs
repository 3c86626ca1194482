using System.Diagnostics;
using GoQueue.Platform;
using GoQueue.Server.Runtime;
using Prometheus;

namespace GoQueue.Server.Observability.Metrics;

/// <summary>Process and runtime metrics, with the conventional names that dashboards expect.</summary>
internal static class ProcessMetrics
{
    public static void AddTo(MetricCollector collector, string nodeId)
    {
        MetricFactory values = collector.Values;
        List<Action<Process>> reads = [];
        values
            .CreateGauge("goqueue_build_info", "Version and node id; always 1.", "version", "node")
            .WithLabels(Product.Version, nodeId)
            .Set(1);
        Counted("process_cpu_seconds_total", "User and system time of the process.", static process =>
            process.TotalProcessorTime.TotalSeconds
        );
        Gauged("process_resident_memory_bytes", "Physical memory of the process.", static process => process.WorkingSet64);
        Gauged("process_virtual_memory_bytes", "Virtual memory of the process.", static process => process.VirtualMemorySize64);
        Gauged("process_start_time_seconds", "Start time of the process, in Unix seconds.", static process =>
            (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds
        );
        Gauged("process_threads", "Operating system threads of the process.", static process => process.Threads.Count);
        if (ProcFiles.CountOpenFiles() is not null)
        {
            Gauged("process_open_fds", "Open file descriptors.", static _ => ProcFiles.CountOpenFiles() ?? double.NaN);
        }

        Counter collections = values.CreateCounter("dotnet_gc_collections_total", "Garbage collections by generation.", "generation");
        for (int generation = 0; generation <= GC.MaxGeneration; generation++)
        {
            int number = generation;
            Counter.Child those = collections.WithLabels($"{number}");
            reads.Add(_ => those.IncTo(GC.CollectionCount(number)));
        }

        Counted("dotnet_gc_pause_seconds_total", "Time that all threads were stopped for garbage collection.", static _ =>
            GC.GetTotalPauseDuration().TotalSeconds
        );
        Gauged("dotnet_gc_heap_bytes", "Managed heap after the last collection.", static _ => GC.GetGCMemoryInfo().HeapSizeBytes);
        Gauged("dotnet_gc_committed_bytes", "Memory committed by the collector at the last collection.", static _ =>
            GC.GetGCMemoryInfo().TotalCommittedBytes
        );
        Counted("dotnet_gc_allocated_bytes_total", "Managed memory allocated since the start.", static _ => GC.GetTotalAllocatedBytes());
        Gauged("dotnet_threadpool_threads", "Thread pool threads.", static _ => ThreadPool.ThreadCount);
        Gauged("dotnet_threadpool_pending_items", "Work items queued in the thread pool.", static _ => ThreadPool.PendingWorkItemCount);
        Counted("dotnet_threadpool_completed_items_total", "Work items completed by the thread pool.", static _ =>
            ThreadPool.CompletedWorkItemCount
        );
        Counted("dotnet_lock_contentions_total", "Times a thread had to wait for a lock.", static _ => Monitor.LockContentionCount);
        collector.BeforeEach(() =>
        {
            using Process process = Process.GetCurrentProcess();
            reads.ForEach(read => read(process));
        });

        void Counted(string name, string help, Func<Process, double> read)
        {
            Counter counter = values.CreateCounter(name, help);
            reads.Add(process => counter.IncTo(read(process)));
        }

        void Gauged(string name, string help, Func<Process, double> read)
        {
            Gauge gauge = values.CreateGauge(name, help);
            reads.Add(process => gauge.Set(read(process)));
        }
    }
}
