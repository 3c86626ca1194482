using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <remarks>
/// Clients and tools compute lag from offsets. For a caught-up group, the reported offset is therefore after the last message, even if that
/// message was aborted.
/// </remarks>
internal sealed partial class OffsetFetchRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        if (to.Version <= 7)
        {
            (KafkaError error, OffsetFetchResponse.Topic[] topics) = await FindAsync(
                Group,
                Topics,
                isErrorBeside: to.Version >= 2,
                broker,
                names,
                gone
            );
            new OffsetFetchResponse { Error = error, Topics = topics }.Write(to);
            return;
        }

        OffsetFetchResponse.Group[] groups = new OffsetFetchResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            (KafkaError error, OffsetFetchResponse.Topic[] topics) = await FindAsync(
                Groups[i].Name,
                Groups[i].Topics,
                isErrorBeside: true,
                broker,
                names,
                gone
            );
            groups[i] = new OffsetFetchResponse.Group
            {
                Name = Groups[i].Name,
                Error = error,
                Topics = topics,
            };
        }

        new OffsetFetchResponse { Groups = groups }.Write(to);
    }

    /// <param name="isErrorBeside">
    /// Whether the response has a group-level error field. The oldest version has only per-partition errors.
    /// </param>
    private async ValueTask<(KafkaError Error, OffsetFetchResponse.Topic[] Topics)> FindAsync(
        string name,
        Topic[]? topics,
        bool isErrorBeside,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken gone
    )
    {
        KafkaError error = names.Group(name, AccessActions.Describe, out string group);
        List<PartitionCommit> stands = Find(topics ?? [], names);
        error =
            error != KafkaError.None ? error
            : topics is null ? await FindAllAsync(group, stands, broker.Groups, names, gone)
            : await LoadOffsetsAsync(group, stands, broker.Groups, gone);
        // otherwise the next owner would reprocess the messages (KIP-447)
        stands = stands.ConvertAll(commit =>
            IsStable && commit.IsUndecided ? commit with { Error = KafkaError.UnstableOffsetCommit, Committed = Offset.None } : commit
        );
        return (
            error,
            Show(
                error == KafkaError.None ? stands
                : isErrorBeside ? []
                : stands.ConvertAll(partitionCommit => partitionCommit with { Error = error })
            )
        );
    }

    private static List<PartitionCommit> Find(Topic[] topics, ClientNames names)
    {
        List<PartitionCommit> stands = [];
        foreach (Topic asked in topics)
        {
            KafkaError error = names.Find(asked.Name, AccessActions.Describe, out TopicImage? topic);
            foreach (int partition in asked.Partitions)
            {
                bool isThere = topic is not null && (uint)partition < (uint)topic.Partitions.Count;
                stands.Add(
                    new PartitionCommit(
                        asked.Name,
                        partition,
                        error == KafkaError.None && !isThere ? KafkaError.UnknownTopicOrPartition : error,
                        isThere ? new TopicPartition(topic!.Id, new PartitionIndex(partition)) : default,
                        Offset.None
                    )
                );
            }
        }

        return stands;
    }

    /// <summary>Fills in the committed offsets. An unknown group has no offsets, which is not an error.</summary>
    private static async ValueTask<KafkaError> LoadOffsetsAsync(
        string group,
        List<PartitionCommit> stands,
        IGroupRequests groups,
        CancellationToken gone
    )
    {
        int[] known = [.. Enumerable.Range(0, stands.Count).Where(i => stands[i].Error == KafkaError.None)];
        if (
            !(await groups.PositionsAsync(group, [.. known.Select(i => stands[i].Id)], gone)).TryGet(
                out IReadOnlyList<CommittedPosition>? positions,
                out Error error
            )
        )
        {
            return error.Code == ErrorCode.UnknownGroup ? KafkaError.None : error.Code.ToGroupError();
        }

        for (int i = 0; i < known.Length; i++)
        {
            stands[known[i]] = stands[known[i]] with { Committed = positions[i].Done, IsUndecided = positions[i].IsUndecided };
        }

        return KafkaError.None;
    }

    private static async ValueTask<KafkaError> FindAllAsync(
        string group,
        List<PartitionCommit> stands,
        IGroupRequests groups,
        ClientNames names,
        CancellationToken gone
    )
    {
        if (!(await groups.DescribeAsync(group, gone)).TryGet(out GroupDescription? described, out Error error))
        {
            return error.Code == ErrorCode.UnknownGroup ? KafkaError.None : error.Code.ToGroupError();
        }

        foreach (GroupPartition one in described.Partitions)
        {
            // Kafka tools compute lag from committed offsets. The broker, not the client, decides where a shared group starts.
            Offset next = one.Committed.IsNone && described.Type == Metadata.Groups.GroupType.Shared ? one.Start : one.Done;
            if (!next.IsNone && names.IsTopicVisible(one.Partition.Topic, out string topic))
            {
                stands.Add(
                    new PartitionCommit(topic, one.Partition.Partition.Value, one.Error.Code.ToGroupError(), one.Partition, next)
                    {
                        IsUndecided = one.IsUndecided,
                    }
                );
            }
        }

        return KafkaError.None;
    }

    private static OffsetFetchResponse.Topic[] Show(List<PartitionCommit> stands) =>
        [
            .. stands
                .GroupBy(static commit => commit.Topic)
                .Select(static topic => new OffsetFetchResponse.Topic { Name = topic.Key, Partitions = [.. topic.Select(Show)] }),
        ];

    private static OffsetFetchResponse.Partition Show(PartitionCommit commit) =>
        new()
        {
            Index = commit.Partition,
            Offset = commit.Committed.Value,
            Note = string.Empty,
            Error = commit.Error,
        };

    private readonly record struct PartitionCommit(string Topic, int Partition, KafkaError Error, TopicPartition Id, Offset Committed)
    {
        public bool IsUndecided { get; init; }
    }
}
