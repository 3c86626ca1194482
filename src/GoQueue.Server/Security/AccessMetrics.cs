using System.Diagnostics.Metrics;

namespace GoQueue.Server.Security;

/// <summary>Counts authentication failures and authorization denials.</summary>
internal sealed class AccessMetrics
{
    private readonly Counter<long> failures;
    private readonly Counter<long> denied;
    private readonly Counter<long> byUser;

    public AccessMetrics(IMeterFactory meters)
    {
        Meter meter = meters.Create("GoQueue.Access");
        failures = meter.CreateCounter<long>(
            "goqueue.auth.failures",
            null,
            "Requests rejected because of a missing or invalid credential."
        );
        denied = meter.CreateCounter<long>("goqueue.auth.denied", null, "Requests denied by authorization, by resource type.");
        byUser = meter.CreateCounter<long>("goqueue.auth.denied.requests", null, "Denied requests, by user and by topic or group.");
    }

    public void Failed() => failures.Add(1);

    /// <param name="topic">An existing topic, or empty. The same holds for <paramref name="group"/>.</param>
    public void Denied(Caller caller, string resource, string topic = "", string group = "")
    {
        denied.Add(1, new KeyValuePair<string, object?>("resource", resource));
        byUser.Add(1, new("tenant", caller.Tenant), new("user", caller.User), new("topic", topic), new("group", group));
    }
}
