using System.Diagnostics.Metrics;

namespace GoQueue.Simulation.Hosts;

/// <summary>
/// The meters of a simulated process, which nothing reads. They are disposed at creation, because the runtime holds every live meter, and
/// its gauges would keep the whole cluster in memory after the run.
/// </summary>
internal sealed class ProcessMeters : IMeterFactory
{
    public Meter Create(MeterOptions options)
    {
        Meter meter = new(options);
        meter.Dispose();
        return meter;
    }

    public void Dispose() { }
}
