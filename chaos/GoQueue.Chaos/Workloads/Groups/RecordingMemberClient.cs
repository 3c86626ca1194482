using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>An exclusive group member's assignment and generation.</summary>
/// <param name="Owned">The partitions that the member may read.</param>
/// <param name="Revoked">The partitions that the member must release by omitting them from its next heartbeat.</param>
internal sealed record MemberAssignmentState(string Member, long Generation, IReadOnlySet<int> Owned, IReadOnlySet<int> Revoked)
{
    public required TimeSpan HeartbeatInterval { get; init; }
}

/// <summary>
/// Makes and records the calls of an exclusive group member. Each poll identifies the last response received, so that the messages of a
/// lost response are redelivered. One call at a time.
/// </summary>
internal sealed class RecordingMemberClient(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, TimeSpan session)
{
    private readonly ClientProcess process = new(recorder);
    private readonly Dictionary<int, long> next = [];
    private string received = "";
    private string newest = "";

    /// <returns>The assignment, or null if joining failed.</returns>
    public async Task<MemberAssignmentState?> JoinAsync()
    {
        SubscribeValue asked = new() { Group = plan.ExclusiveGroup, Topics = [plan.Topic] };
        process.Invoke(Operation.Subscribe, asked);
        NodeRestResponse response = await nodes.PostAsync(
            Path("join"),
            new
            {
                topics = asked.Topics,
                type = "exclusive",
                sessionTimeoutMs = (int)session.TotalMilliseconds,
            }
        );
        if (!response.IsOk)
        {
            process.Refused(RequestChannel.Group, Operation.Subscribe, asked, response);
            return null;
        }

        string member = response.Text("member")!;
        received = newest = "";
        process.Ok(Operation.Subscribe, asked with { Member = member });
        return RecordAssignment(
            null,
            new MemberAssignmentState(
                member,
                response.Body.GetProperty("epoch").GetInt64(),
                Partitions(response, "assignment"),
                new HashSet<int>()
            )
            {
                HeartbeatInterval = TimeSpan.FromMilliseconds(response.Body.GetProperty("heartbeatMs").GetInt32()),
            }
        );
    }

    /// <summary>Reports the owned partitions and receives the new assignment.</summary>
    /// <returns>The assignment, unchanged if there was no response; null if the member was evicted.</returns>
    public async Task<MemberAssignmentState?> HeartbeatAsync(MemberAssignmentState position)
    {
        int[] owned = [.. position.Owned.Order()];
        MembershipValue asked = new()
        {
            Group = plan.ExclusiveGroup,
            Member = position.Member,
            Generation = position.Generation,
            Owned = [.. owned.Select(partition => At(partition, null))],
        };
        process.Invoke(Operation.Heartbeat, asked);
        NodeRestResponse response = await nodes.PostAsync(
            Path("heartbeat"),
            new
            {
                member = position.Member,
                epoch = position.Generation,
                owned = owned.Select(partition => new { topic = plan.Topic, partition }),
            }
        );
        if (!response.IsOk)
        {
            process.Refused(RequestChannel.Group, Operation.Heartbeat, asked, response);
            return IsOut(response.Code) ? null : position;
        }

        long generation = response.Body.GetProperty("epoch").GetInt64();
        process.Ok(Operation.Heartbeat, asked with { Generation = generation });
        return RecordAssignment(
            position,
            position with
            {
                Generation = generation,
                Owned = Partitions(response, "assignment"),
                Revoked = Partitions(response, "revoke"),
            }
        );
    }

    /// <summary>Polls and returns the next offset per partition, or null if the outcome is unknown.</summary>
    /// <param name="isMissed">Whether the previous response was lost or discarded, so that its messages must be redelivered.</param>
    public async Task<IReadOnlyDictionary<int, long>?> PollAsync(MemberAssignmentState position, int most, TimeSpan wait, bool isMissed)
    {
        PollValue asked = new()
        {
            Group = plan.ExclusiveGroup,
            Generation = position.Generation,
            Member = position.Member,
            Partitions = [],
        };
        process.Invoke(Operation.Poll, asked);
        received = isMissed ? received : newest;
        NodeRestResponse response = await nodes.PostAsync(
            Path("poll"),
            new
            {
                member = position.Member,
                epoch = position.Generation,
                max = most,
                waitMs = (int)wait.TotalMilliseconds,
                received,
            }
        );
        if (!response.IsOk)
        {
            process.Refused(RequestChannel.Read, Operation.Poll, asked, response);
            return null;
        }

        newest = response.Text("received")!;
        PolledPartition[] polled =
        [
            .. response
                .Body.GetProperty("messages")
                .EnumerateArray()
                .GroupBy(static message => message.GetProperty("partition").GetInt32())
                .Select(Read),
        ];
        process.Ok(Operation.Poll, asked with { Partitions = polled });
        return polled.ToDictionary(static partition => partition.Partition, partition => next[partition.Partition]);
    }

    /// <summary>
    /// Converts one partition's messages. If a leader change lost the leases, delivery restarts at the committed offset, which is recorded
    /// as a legal rewind. Skipping forward is never allowed.
    /// </summary>
    private PolledPartition Read(IGrouping<int, JsonElement> partition)
    {
        HistoryRecord[] records = [.. partition.Select(RestPage.ReadMessage)];
        long first = records[0].Offset!.Value;
        bool isBack = next.TryGetValue(partition.Key, out long expected) && first < expected;
        next[partition.Key] = records[^1].Offset!.Value + 1;
        return new PolledPartition
        {
            Topic = plan.Topic,
            Partition = partition.Key,
            From = isBack ? first : null,
            Records = records,
        };
    }

    /// <summary>Commits an offset. Returns false if the partition was reassigned or the member was evicted.</summary>
    public async Task<bool> CommitAsync(MemberAssignmentState position, int partition, long next)
    {
        GroupOffsetsValue asked = new()
        {
            Group = plan.ExclusiveGroup,
            Generation = position.Generation,
            Member = position.Member,
            Offsets = [At(partition, next)],
        };
        process.Invoke(Operation.Commit, asked);
        NodeRestResponse response = await nodes.PostAsync(
            Path("commit"),
            new
            {
                member = position.Member,
                epoch = position.Generation,
                offsets = new[]
                {
                    new
                    {
                        topic = plan.Topic,
                        partition,
                        offset = next,
                    },
                },
            }
        );
        if (response.IsOk)
        {
            process.Ok(Operation.Commit, asked);
            return true;
        }

        process.Refused(RequestChannel.Group, Operation.Commit, asked, response);
        return !IsOut(response.Code);
    }

    public async Task LeaveAsync(MemberAssignmentState position)
    {
        MembershipValue asked = new()
        {
            Group = plan.ExclusiveGroup,
            Member = position.Member,
            Generation = position.Generation,
        };
        process.Invoke(Operation.Leave, asked);
        NodeRestResponse response = await nodes.PostAsync(Path("leave"), new { member = position.Member });
        if (response.IsOk)
        {
            process.Ok(Operation.Leave, asked);
        }
        else
        {
            process.Refused(RequestChannel.Group, Operation.Leave, asked, response);
        }
    }

    private static bool IsOut(string code) => code is "UNKNOWN_MEMBER" or "FENCED_MEMBER" or "UNKNOWN_GROUP";

    private string Path(string call) => $"/v1/groups/{plan.ExclusiveGroup}/{call}";

    private PartitionPosition At(int partition, long? offset) =>
        new()
        {
            Topic = plan.Topic,
            Partition = partition,
            Offset = offset,
        };

    private static HashSet<int> Partitions(NodeRestResponse response, string name) =>
        response.Body.TryGetProperty(name, out JsonElement partitions)
            ? [.. partitions.EnumerateArray().Select(static one => one.GetProperty("partition").GetInt32())]
            : [];

    private MemberAssignmentState RecordAssignment(MemberAssignmentState? before, MemberAssignmentState now)
    {
        if (before?.Generation != now.Generation || !before.Owned.SetEquals(now.Owned))
        {
            foreach (int partition in next.Keys.Where(partition => before is null || !now.Owned.Contains(partition)).ToArray())
            {
                next.Remove(partition);
            }

            process.Observe(
                Operation.Assignment,
                new AssignmentValue
                {
                    Group = plan.ExclusiveGroup,
                    Generation = now.Generation,
                    Member = now.Member,
                    Partitions = [.. now.Owned.Order().Select(partition => At(partition, null))],
                }
            );
        }

        return now;
    }
}
