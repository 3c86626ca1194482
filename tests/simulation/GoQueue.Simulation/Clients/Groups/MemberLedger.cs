using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// What the members of the exclusive group hold, did and were told, held against every answer and every image at once. At any time at most
/// one member both holds a partition and can commit for it: nobody gets one that a living member has not given back (O3). What was
/// committed is never delivered again (O5), and nothing is passed over that nobody has worked on (O4).
/// </summary>
internal sealed class MemberLedger(ClientWorld world)
{
    private readonly SortedDictionary<TopicPartition, Progress> partitions = [];
    private readonly SortedDictionary<string, MemberView> members = new(StringComparer.Ordinal);
    private MetadataImage seen = MetadataImage.Empty;

    /// <summary>Messages that were worked on and committed.</summary>
    public int Done =>
        partitions.Values.Sum(static progress =>
            progress.Worked.Count(offset => offset < progress.Committed || progress.Settled.ContainsKey(offset))
        );

    public void Joined(MemberView member) => members.Add(member.Id, member);

    /// <summary>It can do nothing any more, or knows that it must not.</summary>
    public void Ended(MemberView member)
    {
        member.IsOver = true;
        members.Remove(member.Id);
    }

    /// <param name="asked">The step of the simulation in which the poll was sent.</param>
    public void Delivered(in LeasedMessage message, MemberView member, long asked)
    {
        Progress progress = Of(message.Partition);
        long offset = message.Offset.Value;
        long committed = progress.CommittedBefore(asked);
        bool wasDone = offset < committed || (progress.Settled.TryGetValue(offset, out long settled) && settled < asked);
        world.Unless(
            !wasDone,
            "O5",
            $"{member} gets message {offset} of {message.Partition} by a poll of step {asked}, and it was {(offset < committed ? $"committed up to {committed}" : "acknowledged")} before"
        );
    }

    public void Worked(in LeasedMessage message) => Of(message.Partition).Worked.Add(message.Offset.Value);

    /// <summary>Its acknowledgement was answered.</summary>
    public void Settled(in LeasedMessage message) => Of(message.Partition).Settled.TryAdd(message.Offset.Value, world.Loop.Steps);

    /// <summary>The commit was answered.</summary>
    public void Committed(TopicPartition partition, Offset next, MemberView member)
    {
        Progress progress = Of(partition);
        progress.Commits.Add(new Commit(Math.Max(progress.Committed, next.Value), world.Loop.Steps, member.Id));
    }

    /// <summary>The position of the group at the end, when nothing was left.</summary>
    public void Finished(TopicPartition partition, Offset position) => Of(partition).End = position.Value;

    /// <summary>Whatever the group is past at the end, somebody has worked on.</summary>
    /// <param name="messages">Offsets of all messages of the partition.</param>
    public void CheckWorked(TopicPartition partition, IEnumerable<long> messages)
    {
        Progress progress = Of(partition);
        long skipped = messages.Where(offset => offset < progress.End && !progress.Worked.Contains(offset)).Append(-1).First();
        world.Unless(
            skipped < 0,
            "O4",
            $"nobody worked on message {skipped} of {partition}, and the group is at {progress.End}; commits behind it: {string.Join(", ", progress.Commits.Where(commit => commit.Next > skipped).Take(3))}"
        );
    }

    /// <summary>After every step: a new owner, and the one before it has not given the partition back.</summary>
    public void Look()
    {
        MetadataImage image = world.NewestImage();
        if (ReferenceEquals(image, seen))
        {
            return;
        }

        seen = image;
        if (!image.FindGroup(ClientHistory.ExclusiveGroup).TryGet(out GroupImage? group, out _))
        {
            return;
        }

        foreach (MemberView member in members.Values)
        {
            foreach (TopicPartition held in member.Held.Keys)
            {
                PartitionOwner owner = group.OwnerOf(held);
                bool isAnothers = !owner.IsUnassigned && new MemberId(group.Id, owner.Member).ToString() != member.Id;
                world.Unless(
                    !isAnothers || !group.FindMember(member.Id).IsOk,
                    "O3",
                    $"{held} goes to member {owner.Member} in epoch {owner.Epoch}, and {member} has not given it back"
                );
            }
        }
    }

    private Progress Of(TopicPartition partition)
    {
        if (!partitions.TryGetValue(partition, out Progress? progress))
        {
            partitions.Add(partition, progress = new Progress());
        }

        return progress;
    }

    /// <param name="Next">The highest position that was committed by then.</param>
    private readonly record struct Commit(long Next, long Step, string Member);

    private sealed class Progress
    {
        public HashSet<long> Worked { get; } = [];

        /// <summary>What was acknowledged by receipts, and the step in which that was answered.</summary>
        public Dictionary<long, long> Settled { get; } = [];

        public List<Commit> Commits { get; } = [];

        public long End { get; set; }

        public long Committed => Commits.Count > 0 ? Commits[^1].Next : 0;

        public long CommittedBefore(long step)
        {
            int last = Commits.Count - 1;
            while (last >= 0 && Commits[last].Step >= step)
            {
                last--;
            }

            return last >= 0 ? Commits[last].Next : 0;
        }
    }
}
