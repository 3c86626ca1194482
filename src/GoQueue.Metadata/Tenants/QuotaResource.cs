namespace GoQueue.Metadata.Tenants;

/// <summary>What a quota limits. Numbers are part of the format and of the peer protocol.</summary>
public enum QuotaResource : byte
{
    /// <summary>Message bytes published per second, measured as received, before storage.</summary>
    PublishRate = 1,

    /// <summary>Message bytes read per second.</summary>
    ReadRate = 2,

    /// <summary>Requests per second. Each batch on a stream counts as one request.</summary>
    RequestRate = 3,

    Connections = 4,

    /// <summary>The topics that a tenant owns, or that a user or client created.</summary>
    Topics = 5,

    /// <summary>The total partitions of the subject's topics.</summary>
    Partitions = 6,

    /// <summary>The total size of the subject's partitions, each counted once regardless of its replication factor.</summary>
    StoredBytes = 7,

    OpenTransactions = 8,

    /// <summary>Delayed messages that are not yet due.</summary>
    DelayedMessages = 9,
}

/// <summary>Names and properties of quota resources.</summary>
public static class QuotaResources
{
    /// <summary>All resources, sorted by number.</summary>
    public static readonly IReadOnlyList<QuotaResource> All = Enum.GetValues<QuotaResource>();

    /// <summary>Returns true for a rate. Exceeding a rate throttles the client; exceeding any other limit rejects the request.</summary>
    public static bool IsRate(this QuotaResource resource) => resource <= QuotaResource.RequestRate;

    /// <summary>Returns the name used in metrics and error messages.</summary>
    public static string Name(this QuotaResource resource) =>
        resource switch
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

    internal static string Remedy(this QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Connections => "close or share connections",
            QuotaResource.StoredBytes => "delete topics or shorten their retention",
            QuotaResource.OpenTransactions => "commit or abort open transactions",
            QuotaResource.DelayedMessages => "cancel delayed messages or wait for their delivery",
            _ => "delete unused resources",
        };
}
