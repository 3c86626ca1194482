using System.Diagnostics.Metrics;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Quotas;

/// <summary>Quota metrics. Subject names are not labels; <c>goqueue tenant usage</c> shows which subjects exceed a quota.</summary>
internal sealed class QuotaMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<double> waits;
    private readonly Counter<long> rejections;

    public QuotaMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Quotas");
        waits = meter.CreateCounter<double>(
            "goqueue.quotas.wait.time",
            "s",
            "Throttle time imposed on requests, by the quota that they exceeded."
        );
        rejections = meter.CreateCounter<long>(
            "goqueue.quotas.refusals",
            null,
            "Rejected requests and connections, by the quota that they exceeded."
        );
    }

    public void Waits(QuotaResource resource, TimeSpan wait) => waits.Add(wait.TotalSeconds, Label(resource));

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
