using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Import;

/// <summary>
/// Translates and copies committed offsets with their metadata. It never undoes the progress of a group in the target cluster.
/// </summary>
internal sealed class GroupCopy(GoQueueClient client, CopyJournal journal, Action<string> say)
{
    private const int EntriesPerBatch = 500;
    private const string HasMembers = "has members here and keeps its offsets";

    /// <summary>The offsets that this run has committed.</summary>
    private readonly Dictionary<(string Group, PartitionName Partition), CommittedOffset> written = [];

    public SortedDictionary<string, string> Results { get; } = new(StringComparer.Ordinal);

    /// <summary>The groups that the last call could not copy.</summary>
    public List<string> Failed { get; } = [];

    /// <param name="ends">The end offsets of the source.</param>
    public async Task CopyAsync(IEnumerable<SourceCommit> commits, Dictionary<Confluent.Kafka.TopicPartition, long> ends)
    {
        Failed.Clear();
        HashSet<string> names = new((await client.Groups.ListAsync()).Select(static group => group.Name), StringComparer.OrdinalIgnoreCase);
        foreach (IGrouping<string, SourceCommit> group in commits.GroupBy(static commit => commit.Group))
        {
            string result;
            try
            {
                string name = KafkaGroupId.NameOf(
                    group.Key,
                    static local => local,
                    one => names.TryGetValue(one, out string? known) ? known : null
                );
                result = await CopyAsync(group, name);
                names.Add(name);
                if (group.Any(commit => Math.Min(commit.Offset, ends[commit.Partition]) > journal[commit.Partition].Next))
                {
                    result += "; it has already consumed messages in Kafka that are not copied yet";
                }
            }
            catch (GoQueueException busy) when (busy.Code is ErrorCode.FencedMember or ErrorCode.GroupNotEmpty)
            {
                result = Fail(group.Key, "a member has joined it here");
            }
            catch (GoQueueException rejected) when (!rejected.IsRetriable)
            {
                result = Fail(group.Key, rejected.Detail);
            }

            if (Results.GetValueOrDefault(group.Key) != result)
            {
                Results[group.Key] = result;
                say($"group {group.Key} {result}");
            }
        }
    }

    /// <summary>Records this run's commits, so that the next run can tell them from the progress of a group.</summary>
    public async Task RecordAsync()
    {
        JournalEntry[] entries =
        [
            .. from commit in written
            let partition = new Confluent.Kafka.TopicPartition(commit.Value.Topic, commit.Value.Partition)
            where journal.HasStarted(partition) && journal[partition].Commits.GetValueOrDefault(commit.Key.Group, -1) != commit.Value.Offset
            select journal.Progress(partition, [], 0) with
            {
                Commits = new() { [commit.Key.Group] = commit.Value.Offset },
            },
        ];
        foreach (JournalEntry[] batch in entries.Chunk(EntriesPerBatch))
        {
            await journal.WriteAsync(_ => Task.FromResult(batch));
        }
    }

    private async Task<string> CopyAsync(IGrouping<string, SourceCommit> group, string name)
    {
        GroupsCommitRequest request = new()
        {
            Group = name,
            Type = GroupType.Exclusive,
            KafkaSemantics = true,
        };
        ConsumerGroupDescription? found = await FindAsync(request.Group);

        if (found?.Positions.FirstOrDefault(static one => one.Error is not null) is { } unavailable)
        {
            return Fail(group.Key, unavailable.Error!);
        }

        Dictionary<PartitionName, long?> current = found?.Positions.ToDictionary(static one => one.Partition, static one => one.Committed)
            ?? [];
        if (found?.Members.Count > 0)
        {
            // The description of an active group has only the topics of its members.
            return
                group.FirstOrDefault(commit =>
                    !journal[commit.Partition].Commits.ContainsKey(group.Key)
                    && current.GetValueOrDefault(new(commit.Partition.Topic, commit.Partition.Partition.Value)) is null
                )
                    is { } missing
                ? Fail(group.Key, $"it has members here, but no offset in {missing.Partition.Topic}; stop its members")
                : HasMembers;
        }

        int ahead = 0;
        foreach (SourceCommit commit in group)
        {
            PartitionName partition = new(commit.Partition.Topic, commit.Partition.Partition.Value);
            CommittedOffset offset = new()
            {
                Topic = partition.Topic,
                Partition = partition.Partition,
                Offset = journal[commit.Partition].TargetOffsetOf(commit.Offset),
                Metadata = commit.Metadata,
            };
            CommittedOffset? last = written.GetValueOrDefault((group.Key, partition));
            long? here = current.GetValueOrDefault(partition);

            // An offset reset in Kafka is copied only if the higher offset here is an import's own commit.
            if (here > offset.Offset && here != (last?.Offset ?? journal[commit.Partition].Commits.GetValueOrDefault(group.Key)))
            {
                ahead++;
            }
            else if (here is null || !offset.Equals(last))
            {
                request.Offsets.Add(offset);
            }
        }

        if (request.Offsets.Count > 0)
        {
            await client.Groups.CommitAsync(request);
        }

        foreach (CommittedOffset offset in request.Offsets)
        {
            written[(group.Key, new PartitionName(offset.Topic, offset.Partition))] = offset;
        }

        return $"resumes in {group.Count()} partitions{(ahead > 0 ? $"; in {ahead} of them it keeps the higher offset that it has here" : null)}";
    }

    private async Task<ConsumerGroupDescription?> FindAsync(string group)
    {
        try
        {
            return await client.Groups.DescribeAsync(group);
        }
        catch (GoQueueException missing) when (missing.Code == ErrorCode.UnknownGroup)
        {
            return null;
        }
    }

    private string Fail(string group, string reason)
    {
        Failed.Add(group);
        return $"is not copied: {reason}";
    }
}
