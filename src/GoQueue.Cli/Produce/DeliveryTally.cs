using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Produce;

/// <summary>Counts delivery outcomes. Updated by the client's receive loops and read by the command.</summary>
internal sealed class DeliveryTally
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<int, PartitionTally> partitions = [];
    private readonly SortedDictionary<ErrorCode, long> errors = [];
    private long acknowledged;
    private long failed;
    private long duplicates;

    /// <summary>The number of acknowledged messages or, with acks none, of sent messages.</summary>
    public long Acknowledged => Interlocked.Read(ref acknowledged);

    public long Failed => Interlocked.Read(ref failed);

    /// <summary>The number of acknowledged messages that the broker deduplicated by message ID.</summary>
    public long Duplicates => Interlocked.Read(ref duplicates);

    /// <summary>The message ID, if the command has sent exactly one message.</summary>
    public string? MessageId { get; set; }

    /// <summary>The first failure; it explains the rest best.</summary>
    public GoQueueException? FirstError { get; private set; }

    public IReadOnlyList<(ErrorCode Code, long Count)> Errors
    {
        get
        {
            lock (gate)
            {
                return [.. errors.Select(pair => (pair.Key, pair.Value))];
            }
        }
    }

    /// <summary>The counts and offsets per partition.</summary>
    public IReadOnlyList<PartitionTally> Partitions
    {
        get
        {
            lock (gate)
            {
                return [.. partitions.Values];
            }
        }
    }

    /// <summary>The delivery callback of the producer.</summary>
    public void OnDelivery(in BatchDelivery delivery)
    {
        lock (gate)
        {
            if (delivery.Error is { } error)
            {
                Interlocked.Add(ref failed, delivery.Count);
                errors[error.Code] = errors.GetValueOrDefault(error.Code) + delivery.Count;
                FirstError ??= error;
                return;
            }

            PartitionTally tally = partitions.GetValueOrDefault(delivery.Partition, new PartitionTally(delivery.Partition));
            Interlocked.Add(ref duplicates, delivery.Duplicates.Length);
            foreach (DuplicateMessage duplicate in delivery.Duplicates)
            {
                if (duplicate.Partition is null) // otherwise the offset belongs to another partition
                {
                    tally.Repeated = tally.Repeated.With(duplicate.Offset, duplicate.Offset);
                }
            }

            tally.Count += delivery.Count;
            if (delivery.BaseOffset >= 0 && delivery.Duplicates.Length < delivery.Count)
            {
                tally.New = tally.New.With(delivery.BaseOffset, delivery.BaseOffset + delivery.Count - 1);
            }

            partitions[delivery.Partition] = tally;
            Interlocked.Add(ref acknowledged, delivery.Count);
        }
    }
}

/// <summary>The delivery outcomes of one partition.</summary>
internal record struct PartitionTally(int Partition)
{
    /// <summary>The number of acknowledged messages.</summary>
    public long Count { get; set; }

    public OffsetSpan New { get; set; } = OffsetSpan.Unknown;

    /// <summary>The offsets of deduplicated messages.</summary>
    public OffsetSpan Repeated { get; set; } = OffsetSpan.Unknown;
}

/// <summary>The lowest and the highest of some offsets; -1 when they are not known.</summary>
internal readonly record struct OffsetSpan(long First, long Last)
{
    public static readonly OffsetSpan Unknown = new(-1, -1);

    public bool IsKnown => First >= 0;

    public OffsetSpan With(long first, long last) => IsKnown ? new(Math.Min(First, first), Math.Max(Last, last)) : new(first, last);

    public override string ToString() => First == Last ? $"offset {First}" : $"offsets {First} to {Last}";
}
