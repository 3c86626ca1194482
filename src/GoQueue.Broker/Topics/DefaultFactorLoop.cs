using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>Raises the replication factor of the topics that took the default of a smaller cluster. Acts only on the controller.</summary>
internal sealed class DefaultFactorLoop(BrokerEnvironment environment, IMetadataLog metadata, ITopicRequests topics)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval, environment.LoopTimers);
        MetadataImage done = MetadataImage.Empty;
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                MetadataImage image = metadata.Image;
                IEnumerable<TopicImage> changed = ReferenceEquals(image.Brokers, done.Brokers)
                    ? image.TopicsChangedSince(done.Version)
                    : image.Topics;
                if (environment.Quorum is { Status.IsLeader: true } && await RaiseAsync(changed, cancellationToken))
                {
                    done = image;
                }
            }
        }
        catch (Exception end)
            when (end is OperationCanceledException or ObjectDisposedException && cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    /// <summary>Returns false if a topic must be tried again. The version check keeps a factor that an operator has just set.</summary>
    private async Task<bool> RaiseAsync(IEnumerable<TopicImage> candidates, CancellationToken cancellationToken)
    {
        foreach (TopicImage topic in candidates)
        {
            int factor = ReplicationPolicy.FactorOf(topic.Settings, metadata.Image);
            if (factor > topic.Settings.ReplicationFactor)
            {
                TopicSettingsPatch asDefault = new() { Below = new() { ReplicationFactor = factor } };
                Result<TopicImage> raised = await topics.AlterAsync(topic.Name, asDefault, topic.Version, cancellationToken);
                if (!raised.IsOk)
                {
                    return false;
                }
            }
        }

        return true;
    }
}
