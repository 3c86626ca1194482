using System.Diagnostics.Metrics;

namespace GoQueue.Server.Security;

/// <summary>Counts authentication failures and authorization denials.</summary>
internal sealed class AccessMetrics
{
    private readonly Counter<long> failures;
    private readonly Counter<long> denied;

    public AccessMetrics(IMeterFactory meters)
    {
        Meter meter = meters.Create("GoQueue.Access");
        failures = meter.CreateCounter<long>(
            "goqueue.auth.failures",
            null,
            "Requests rejected because of a missing or invalid credential."
        );
        denied = meter.CreateCounter<long>("goqueue.auth.denied", null, "Requests denied by authorization, by resource type.");
    }

    public void Failed() => failures.Add(1);

    public void Denied(string resource) => denied.Add(1, new KeyValuePair<string, object?>("resource", resource));
}
