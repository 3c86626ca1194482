using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// What the workers of the shared group were told, held against every delivery at once: what was acknowledged never comes again (Q2). And
/// where the group keeps the order of keys, an added partition is read when all is done that its keys left in the one they came from (Z4).
/// </summary>
internal sealed class GroupLedger(ClientWorld world)
{
    private const int MaxOld = 300;

    private readonly Dictionary<(TopicPartition, Offset), long> acknowledged = [];
    private readonly List<LeasedMessage> old = [];
    private readonly HashSet<(TopicPartition, long)> done = []; // somebody has said so, whether or not it was answered
    private readonly HashSet<TopicPartition> begun = []; // added partitions
    private readonly List<(TopicPartition Partition, long Value, string How)> overtaken = [];

    /// <summary>Messages whose acknowledgement was answered.</summary>
    public int Acknowledged => acknowledged.Count;

    /// <summary>Messages that somebody got before, some of them settled and some not: their receipts are tried again.</summary>
    public IReadOnlyList<LeasedMessage> Old => old;

    /// <param name="asked">The step of the simulation in which the poll was sent.</param>
    public void Delivered(in LeasedMessage message, long asked, string worker)
    {
        bool wasDone = acknowledged.TryGetValue((message.Partition, message.Offset), out long answered) && answered < asked;
        world.Unless(
            !wasDone,
            "Q2",
            $"{worker} gets message {message.Offset} of {message.Partition}, whose acknowledgement was answered in step {answered}, by a poll of step {asked}"
        );
        if (world.HasKeyOrder && begun.Add(message.Partition))
        {
            FindOvertaken(message.Partition, worker);
        }

        if (old.Count < MaxOld)
        {
            old.Add(message);
        }
        else
        {
            old[(int)(world.Loop.Steps % MaxOld)] = message;
        }
    }

    /// <summary>A worker is about to say what becomes of a message.</summary>
    public void Settling(Settlement settlement, in LeasedMessage message)
    {
        if (settlement is Settlement.Acknowledge or Settlement.Reject)
        {
            done.Add((message.Partition, message.Offset.Value));
        }
    }

    /// <summary>At the end of a topic: what was passed over must be among the dead letters.</summary>
    /// <param name="deadLetters">Values of messages.</param>
    public void CheckOvertaken(TopicId topic, IReadOnlySet<long> deadLetters)
    {
        (TopicPartition partition, long value, string how) = overtaken.Find(one =>
            one.Partition.Topic == topic && !deadLetters.Contains(one.Value)
        );
        world.Unless(how is null, "Z4", $"{how} before message {value} of {partition} was done");
    }

    public void Settled(in LeasedMessage message) => acknowledged.TryAdd((message.Partition, message.Offset), world.Loop.Steps);

    /// <summary>The first delivery says it: what is done stays done.</summary>
    private void FindOvertaken(TopicPartition added, string worker)
    {
        MetadataImage image = world.NewestImage();
        TopicPartition at = added;
        while (image.TryGetPartition(at, out PartitionImage? known) && known.Origin is { } origin)
        {
            at = at with { Partition = origin.Parent };
            world.Unless(
                !origin.End.IsNone,
                "Z4",
                $"{worker} gets a message of {added}, and nobody knows yet up to where its keys stand in {at}"
            );
            PartitionHistory parent = world.HistoryOf(at);
            overtaken.AddRange(
                parent
                    .MessageOffsets.TakeWhile(offset => offset < origin.End.Value)
                    .Where(offset => !done.Contains((at, offset)))
                    .Select(offset => (at, parent.ValueAt(offset), $"{worker} got a message of {added}"))
            );
        }
    }
}
