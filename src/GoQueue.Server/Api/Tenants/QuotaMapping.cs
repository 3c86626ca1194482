using GoQueue.Metadata.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tenants;

/// <summary>Maps quotas to and from protobuf messages.</summary>
internal static class QuotaMapping
{
    private static readonly Field[] Fields =
    [
        new(
            QuotaResource.PublishRate,
            static q => q.HasPublishBytesPerSecond ? q.PublishBytesPerSecond : null,
            static (q, limit) => q.PublishBytesPerSecond = limit,
            static (u, used) => u.PublishedBytesPerSecond = used
        ),
        new(
            QuotaResource.ReadRate,
            static q => q.HasReadBytesPerSecond ? q.ReadBytesPerSecond : null,
            static (q, limit) => q.ReadBytesPerSecond = limit,
            static (u, used) => u.ReadBytesPerSecond = used
        ),
        new(
            QuotaResource.RequestRate,
            static q => q.HasRequestsPerSecond ? q.RequestsPerSecond : null,
            static (q, limit) => q.RequestsPerSecond = limit,
            static (u, used) => u.RequestsPerSecond = used
        ),
        new(
            QuotaResource.Connections,
            static q => q.HasMaxConnections ? q.MaxConnections : null,
            static (q, limit) => q.MaxConnections = limit,
            static (u, used) => u.Connections = used
        ),
        new(
            QuotaResource.Topics,
            static q => q.HasMaxTopics ? q.MaxTopics : null,
            static (q, limit) => q.MaxTopics = (int)limit,
            static (u, used) => u.Topics = used
        ),
        new(
            QuotaResource.Partitions,
            static q => q.HasMaxPartitions ? q.MaxPartitions : null,
            static (q, limit) => q.MaxPartitions = (int)limit,
            static (u, used) => u.Partitions = used
        ),
        new(
            QuotaResource.StoredBytes,
            static q => q.HasMaxStoredBytes ? q.MaxStoredBytes : null,
            static (q, limit) => q.MaxStoredBytes = limit,
            static (u, used) => u.StoredBytes = used
        ),
        new(
            QuotaResource.OpenTransactions,
            static q => q.HasMaxOpenTransactions ? q.MaxOpenTransactions : null,
            static (q, limit) => q.MaxOpenTransactions = limit,
            static (u, used) => u.OpenTransactions = used
        ),
        new(
            QuotaResource.DelayedMessages,
            static q => q.HasMaxDelayedMessages ? q.MaxDelayedMessages : null,
            static (q, limit) => q.MaxDelayedMessages = limit,
            static (u, used) => u.DelayedMessages = used
        ),
    ];

    /// <summary>Applies the requested limits. Absent limits stay unchanged.</summary>
    public static Quota Change(Quota before, V1.Quota asked) =>
        Fields.Aggregate(before, (quota, field) => field.Asked(asked) is { } limit ? quota.With(field.Resource, limit) : quota);

    /// <param name="usedBy">Returns the current usage; null omits usage from the response.</param>
    public static V1.Quota ToWire(QuotaSubject subject, Quota quota, Func<QuotaResource, long>? usedBy = null)
    {
        V1.QuotaUse used = new();
        V1.Quota wire = new() { Used = usedBy is null ? null : used };
        _ =
            subject.Kind == QuotaKind.Tenant ? wire.Tenant = subject.Name
            : subject.Kind == QuotaKind.User ? wire.User = subject.Name
            : subject.Kind == QuotaKind.Entity ? wire.Entity = subject.Name
            : wire.Client = subject.Name;
        foreach (Field field in Fields)
        {
            field.Limit(wire, quota.LimitOf(field.Resource));
            if (usedBy is not null && subject.Kind != QuotaKind.Entity && quota.LimitOf(field.Resource) > 0)
            {
                field.Used(used, usedBy(field.Resource));
            }
        }

        return wire;
    }

    /// <param name="Asked">Returns the requested limit, or null if absent.</param>
    private sealed record Field(
        QuotaResource Resource,
        Func<V1.Quota, long?> Asked,
        Action<V1.Quota, long> Limit,
        Action<V1.QuotaUse, long> Used
    );
}
