namespace GoQueue.Metadata.Tenants;

/// <summary>What a quota limits. Numbers are part of the format and of the peer protocol.</summary>
public enum QuotaResource : byte
{
    /// <summary>Bytes of messages that are sent in a second, as they come, before they are stored.</summary>
    PublishRate = 1,

    /// <summary>Bytes of messages that are read in a second.</summary>
    ReadRate = 2,

    /// <summary>Requests in a second; on a stream each batch is one.</summary>
    RequestRate = 3,

    Connections = 4,

    /// <summary>Of a tenant; of users and clients those that they made.</summary>
    Topics = 5,

    /// <summary>Of all those topics together.</summary>
    Partitions = 6,

    /// <summary>Of their partitions together, each counted once however many replicas it has.</summary>
    StoredBytes = 7,

    OpenTransactions = 8,

    /// <summary>Messages that wait for their time.</summary>
    DelayedMessages = 9,
}

/// <summary>What is known of each resource.</summary>
public static class QuotaResources
{
    /// <summary>In the order of their numbers.</summary>
    public static readonly IReadOnlyList<QuotaResource> All = Enum.GetValues<QuotaResource>();

    /// <summary>Who exceeds it waits; of the others more is refused.</summary>
    public static bool IsRate(this QuotaResource resource) => resource <= QuotaResource.RequestRate;

    /// <summary>The same word for it in metrics and messages.</summary>
    public static string Name(this QuotaResource resource) => resource switch
    {
        QuotaResource.PublishRate => "published bytes/s",
        QuotaResource.ReadRate => "read bytes/s",
        QuotaResource.RequestRate => "requests/s",
        QuotaResource.Connections => "connections",
        QuotaResource.Topics => "topics",
        QuotaResource.Partitions => "partitions",
        QuotaResource.StoredBytes => "stored bytes",
        QuotaResource.OpenTransactions => "open transactions",
        _ => "delayed messages",
    };

    internal static string WayOut(this QuotaResource resource) => resource switch
    {
        QuotaResource.Connections => "close or share connections",
        QuotaResource.StoredBytes => "delete topics or shorten their retention",
        QuotaResource.OpenTransactions => "commit or abort open transactions",
        QuotaResource.DelayedMessages => "cancel delayed messages or wait for their delivery",
        _ => "delete unused resources",
    };
}
