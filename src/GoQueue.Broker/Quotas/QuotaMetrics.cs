using System.Diagnostics.Metrics;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Quotas;

/// <summary>The waits and rejections that quotas cause.</summary>
internal sealed class QuotaMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<double> waits;
    private readonly Counter<double> bySubject;
    private readonly Counter<long> rejections;

    public QuotaMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Quotas");
        waits = meter.CreateCounter<double>(
            "goqueue.quotas.wait.time",
            "s",
            "Throttle time imposed on requests, by the quota that they exceeded."
        );
        bySubject = meter.CreateCounter<double>("goqueue.quotas.throttle.time", "s", "Throttle time, by quota and its subject.");
        rejections = meter.CreateCounter<long>(
            "goqueue.quotas.refusals",
            null,
            "Rejected requests and connections, by the quota that they exceeded."
        );
    }

    /// <summary>All callers under a default quota share one series.</summary>
    public void Waits(QuotaSubject subject, QuotaResource resource, TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
        {
            waits.Add(wait.TotalSeconds, Label(resource));
            bySubject.Add(
                wait.TotalSeconds,
                Label(resource),
                new("subject", subject.Kind == QuotaKind.Entity ? subject with { Name = subject.Name.Split('#')[0] } : subject)
            );
        }
    }

    public void Rejected(QuotaResource resource) => rejections.Add(1, Label(resource));

    public void Dispose() => meter.Dispose();

    private static KeyValuePair<string, object?> Label(QuotaResource resource) =>
        new(
            "quota",
            resource switch
            {
                QuotaResource.PublishRate => "publish",
                QuotaResource.ReadRate => "read",
                QuotaResource.RequestRate => "requests",
                QuotaResource.Connections => "connections",
                QuotaResource.DelayedMessages => "delayed",
                _ => "stored",
            }
        );
}
