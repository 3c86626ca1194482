using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>An exclusive group member's assignment and generation.</summary>
/// <param name="Owned">The partitions that the member may read.</param>
/// <param name="Revoked">The partitions that the member must release by omitting them from its next heartbeat.</param>
internal sealed record Place(string Member, long Generation, IReadOnlySet<int> Owned, IReadOnlySet<int> Revoked)
{
    public required TimeSpan HeartbeatInterval { get; init; }
}

/// <summary>
/// Makes and records the calls of an exclusive group member. Each poll identifies the last response received, so that the messages of a
/// lost response are redelivered. One call at a time.
/// </summary>
internal sealed class MemberDesk(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, TimeSpan session)
{
    private readonly ClientProcess process = new(recorder);
    private readonly Dictionary<int, long> next = [];
    private string received = "";
    private string newest = "";

    /// <returns>The assignment, or null if joining failed.</returns>
    public async Task<Place?> JoinAsync()
    {
        SubscribeValue asked = new() { Group = plan.ExclusiveGroup, Topics = [plan.Topic] };
        process.Invoke(Operation.Subscribe, asked);
        RestAnswer answer = await nodes.PostAsync(Path("join"), new { topics = asked.Topics, type = "exclusive", sessionTimeoutMs = (int)session.TotalMilliseconds });
        if (!answer.IsOk)
        {
            process.Refused(Road.Group, Operation.Subscribe, asked, answer);
            return null;
        }

        string member = answer.Text("member")!;
        received = newest = "";
        process.Ok(Operation.Subscribe, asked with { Member = member });
        return Told(null, new Place(member, answer.Body.GetProperty("epoch").GetInt64(), Partitions(answer, "assignment"), new HashSet<int>())
        {
            HeartbeatInterval = TimeSpan.FromMilliseconds(answer.Body.GetProperty("heartbeatMs").GetInt32()),
        });
    }

    /// <summary>Reports the owned partitions and receives the new assignment.</summary>
    /// <returns>The assignment, unchanged if there was no response; null if the member was evicted.</returns>
    public async Task<Place?> HeartbeatAsync(Place place)
    {
        int[] owned = [.. place.Owned.Order()];
        MembershipValue asked = new() { Group = plan.ExclusiveGroup, Member = place.Member, Generation = place.Generation, Owned = [.. owned.Select(partition => At(partition, null))] };
        process.Invoke(Operation.Heartbeat, asked);
        RestAnswer answer = await nodes.PostAsync(
            Path("heartbeat"), new { member = place.Member, epoch = place.Generation, owned = owned.Select(partition => new { topic = plan.Topic, partition }) });
        if (!answer.IsOk)
        {
            process.Refused(Road.Group, Operation.Heartbeat, asked, answer);
            return IsOut(answer.Code) ? null : place;
        }

        long generation = answer.Body.GetProperty("epoch").GetInt64();
        process.Ok(Operation.Heartbeat, asked with { Generation = generation });
        return Told(place, place with { Generation = generation, Owned = Partitions(answer, "assignment"), Revoked = Partitions(answer, "revoke") });
    }

    /// <summary>Polls and returns the next offset per partition, or null if the outcome is unknown.</summary>
    /// <param name="isMissed">Whether the previous response was lost or discarded, so that its messages must be redelivered.</param>
    public async Task<IReadOnlyDictionary<int, long>?> PollAsync(Place place, int most, TimeSpan wait, bool isMissed)
    {
        PollValue asked = new() { Group = plan.ExclusiveGroup, Generation = place.Generation, Member = place.Member, Partitions = [] };
        process.Invoke(Operation.Poll, asked);
        received = isMissed ? received : newest;
        RestAnswer answer = await nodes.PostAsync(Path("poll"), new { member = place.Member, epoch = place.Generation, max = most, waitMs = (int)wait.TotalMilliseconds, received });
        if (!answer.IsOk)
        {
            process.Refused(Road.Read, Operation.Poll, asked, answer);
            return null;
        }

        newest = answer.Text("received")!;
        PolledPartition[] polled = [.. answer.Body.GetProperty("messages").EnumerateArray().GroupBy(static message => message.GetProperty("partition").GetInt32()).Select(Read)];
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
        return new PolledPartition { Topic = plan.Topic, Partition = partition.Key, From = isBack ? first : null, Records = records };
    }

    /// <summary>Commits an offset. Returns false if the partition was reassigned or the member was evicted.</summary>
    public async Task<bool> CommitAsync(Place place, int partition, long next)
    {
        GroupOffsetsValue asked = new() { Group = plan.ExclusiveGroup, Generation = place.Generation, Member = place.Member, Offsets = [At(partition, next)] };
        process.Invoke(Operation.Commit, asked);
        RestAnswer answer = await nodes.PostAsync(
            Path("commit"), new { member = place.Member, epoch = place.Generation, offsets = new[] { new { topic = plan.Topic, partition, offset = next } } });
        if (answer.IsOk)
        {
            process.Ok(Operation.Commit, asked);
            return true;
        }

        process.Refused(Road.Group, Operation.Commit, asked, answer);
        return !IsOut(answer.Code);
    }

    public async Task LeaveAsync(Place place)
    {
        MembershipValue asked = new() { Group = plan.ExclusiveGroup, Member = place.Member, Generation = place.Generation };
        process.Invoke(Operation.Leave, asked);
        RestAnswer answer = await nodes.PostAsync(Path("leave"), new { member = place.Member });
        if (answer.IsOk)
        {
            process.Ok(Operation.Leave, asked);
        }
        else
        {
            process.Refused(Road.Group, Operation.Leave, asked, answer);
        }
    }

    private static bool IsOut(string code) => code is "UNKNOWN_MEMBER" or "FENCED_MEMBER" or "UNKNOWN_GROUP";

    private string Path(string call) => $"/v1/groups/{plan.ExclusiveGroup}/{call}";

    private PartitionPosition At(int partition, long? offset) => new() { Topic = plan.Topic, Partition = partition, Offset = offset };

    private static HashSet<int> Partitions(RestAnswer answer, string name) => answer.Body.TryGetProperty(name, out JsonElement partitions)
        ? [.. partitions.EnumerateArray().Select(static one => one.GetProperty("partition").GetInt32())]
        : [];

    private Place Told(Place? before, Place now)
    {
        if (before?.Generation != now.Generation || !before.Owned.SetEquals(now.Owned))
        {
            foreach (int partition in next.Keys.Where(partition => before is null || !now.Owned.Contains(partition)).ToArray())
            {
                next.Remove(partition);
            }

            process.Told(Operation.Assignment, new AssignmentValue
            {
                Group = plan.ExclusiveGroup, Generation = now.Generation, Member = now.Member, Partitions = [.. now.Owned.Order().Select(partition => At(partition, null))],
            });
        }

        return now;
    }
}
