using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>The outcome of a group's settled messages at offsets <c>[First, End)</c>. Requires format level 3.</summary>
public readonly record struct RangeOutcome(Offset First, Offset End, OutcomeKind Kind)
{
    private const int SmallestSize = 8 + 8 + 1;

    /// <summary>For dead-lettered messages, the partition that has their copies.</summary>
    public TopicPartition DeadLetters { get; init; }

    /// <summary>For dead-lettered messages, the offset of the first copy. The other copies follow without gaps.</summary>
    public Offset FirstCopy { get; init; }

    public Offset CopyOf(Offset message) => new(FirstCopy.Value + (message - First));

    /// <summary>Returns whether one range can describe these messages and the given later ones.</summary>
    public bool IsContinuedBy(in RangeOutcome next) =>
        (next.First, next.Kind) == (End, Kind)
        && (Kind != OutcomeKind.DeadLettered || (next.DeadLetters, next.FirstCopy) == (DeadLetters, CopyOf(End)));

    internal static void Write(IBufferWriter<byte> to, IReadOnlyCollection<RangeOutcome> outcomes)
    {
        to.WriteInt32(outcomes.Count);
        foreach (RangeOutcome outcome in outcomes)
        {
            to.WriteInt64(outcome.First.Value);
            to.WriteInt64(outcome.End.Value);
            to.WriteByte((byte)outcome.Kind);
            if (outcome.Kind == OutcomeKind.DeadLettered)
            {
                to.WriteGuid(outcome.DeadLetters.Topic.Value);
                to.WriteInt32(outcome.DeadLetters.Partition.Value);
                to.WriteInt64(outcome.FirstCopy.Value);
            }
        }
    }

    /// <summary>Reads ranges that are sorted and do not overlap.</summary>
    internal static RangeOutcome[] Read(ref FieldReader from)
    {
        RangeOutcome[] outcomes = new RangeOutcome[from.ReadCount(SmallestSize, int.MaxValue)];
        for (int i = 0; i < outcomes.Length; i++)
        {
            RangeOutcome outcome = new(new Offset(from.ReadNumber()), new Offset(from.ReadNumber()), (OutcomeKind)from.ReadByte());
            if (outcome.Kind == OutcomeKind.DeadLettered)
            {
                outcome = outcome with
                {
                    DeadLetters = new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())),
                    FirstCopy = new Offset(from.ReadNumber()),
                };
            }

            if (outcome.End <= outcome.First || !Enum.IsDefined(outcome.Kind) || (i > 0 && outcome.First < outcomes[i - 1].End))
            {
                from.Break();
            }

            outcomes[i] = outcome;
        }

        return from.IsBroken ? [] : outcomes;
    }
}
