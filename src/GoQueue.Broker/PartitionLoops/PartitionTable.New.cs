using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.PartitionLoops.PartitionDirectories;

namespace GoQueue.Broker.PartitionLoops;

/// <content>Bulk creation of partitions.</content>
internal sealed partial class PartitionTable
{
    /// <summary>The minimum number of new partitions for using one file system sync, which also flushes unrelated dirty data.</summary>
    private const int MinBulkCreate = 16;

    /// <summary>
    /// Creates the files of many new partitions in bulk. Never throws: each partition creates any missing files when it opens.
    /// </summary>
    private async Task CreateInBulkAsync(IEnumerable<TopicImage> topics)
    {
        TopicPartition[] coming =
        [
            .. topics
                .SelectMany(topic =>
                    topic
                        .Partitions.Where(partition => partition.Replicas.Contains(options.Node))
                        .Select(partition => new TopicPartition(topic.Id, partition.Index))
                )
                .Where(id => !loops.ContainsKey(id) && !unopenable.ContainsKey(id)),
        ];
        if (coming.Length < MinBulkCreate || !directory.CanSyncTree)
        {
            return;
        }

        try
        {
            await (environment.Openers ?? environment.Committers).RunAsync(() =>
            {
                HashSet<string> there = [.. directory.List().Select(static entry => entry.Name)];
                (string, LogIdentity)[] missing =
                [
                    .. coming.Where(id => !there.Contains(id.ToString())).Select(static id => (id.ToString(), LogIdentity.Of(id))),
                ];
                if (missing.Length >= MinBulkCreate)
                {
                    EmptyLogs.Make(directory, missing, IncomingSuffix);
                }

                return true;
            });
        }
        catch (IOException failure)
        {
            Log.NotMadeTogether(environment.Logger, failure, coming.Length);
        }
    }
}
