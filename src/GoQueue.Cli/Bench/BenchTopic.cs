using System.Globalization;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Bench;

/// <summary>The topic of a benchmark: either a named topic or a temporary one that is deleted afterwards.</summary>
internal sealed class BenchTopic : IAsyncDisposable
{
    private readonly Session session;
    private readonly GoQueueClient client;
    private readonly bool deleteAtEnd;

    private BenchTopic(Session session, GoQueueClient client, TopicDescription description, bool deleteAtEnd)
    {
        this.session = session;
        this.client = client;
        this.deleteAtEnd = deleteAtEnd;
        Description = description;
    }

    public TopicDescription Description { get; }

    public string Name => Description.Name;

    public int Partitions => Description.Partitions.Count;

    public string FlushMode => Description.Configuration.Flush?.ToString().ToLowerInvariant() ?? "unknown";

    /// <param name="session">The CLI session.</param>
    /// <param name="client">The client that creates and deletes the topic.</param>
    /// <param name="named">The topic to use, which is created if necessary and kept. Null creates a temporary topic.</param>
    /// <param name="partitions">Partitions of a created topic.</param>
    /// <param name="configuration">Settings of a created topic.</param>
    /// <param name="keep">Whether to keep a temporary topic.</param>
    public static async Task<BenchTopic> OpenAsync(
        Session session,
        GoQueueClient client,
        string? named,
        int partitions,
        TopicConfiguration configuration,
        bool keep
    )
    {
        if (named is not null)
        {
            try
            {
                return new BenchTopic(session, client, await client.Admin.DescribeTopicAsync(named, session.Cancel), deleteAtEnd: false);
            }
            catch (GoQueueException e) when (e.Code == ErrorCode.UnknownTopic)
            {
                session.Notices.Info($"creating topic {named}; it is kept after the benchmark");
            }
        }

        string name = named
            ?? string.Create(CultureInfo.InvariantCulture, $"bench-{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}-{Environment.ProcessId}");
        TopicDescription created = await client.Admin.CreateTopicAsync(name, partitions, configuration, session.Cancel);
        return new BenchTopic(session, client, created, deleteAtEnd: named is null && !keep);
    }

    /// <summary>Returns the high watermark of each partition, where new messages will start.</summary>
    public async Task<Dictionary<int, long>> ReadEndsAsync()
    {
        Dictionary<int, long> ends = [];
        foreach (PartitionDescription partition in Description.Partitions)
        {
            ends[partition.Index] = (await client.Admin.GetOffsetsAsync(Name, partition.Index, null, session.Cancel)).HighWatermark;
        }

        return ends;
    }

    public async ValueTask DisposeAsync()
    {
        if (!deleteAtEnd)
        {
            return;
        }

        try
        {
            // Cleanup must also run after Ctrl-C, so it does not use the session's token.
            await client.Admin.EraseTopicAsync(Name, CancellationToken.None);
        }
        catch (GoQueueException e)
        {
            session.Notices.Info($"could not delete benchmark topic {Name}: {e.Detail}");
        }
    }
}
