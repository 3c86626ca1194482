using GoQueue.Core;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Simulation.Clients;

/// <summary>What clients asked for later.</summary>
internal sealed partial class ClientHistory
{
    private const long NanosPerMillisecond = 1_000_000;

    /// <param name="delayMillis">From the millisecond that it is now.</param>
    public RecordedCall Schedule(int client, TopicPartition partition, long value, int delayMillis, bool isCompacted) =>
        Begin(
            client,
            Operation.Schedule,
            new ScheduleValue
            {
                Topic = Name(partition.Topic),
                Partition = partition.Partition.Value,
                Record = Record(null, value, isCompacted),
                Due = ((loop.Now / TimeSpan.TicksPerMillisecond) + delayMillis) * NanosPerMillisecond,
            }
        );

    public RecordedCall Cancel(int client, TopicPartition partition, long value) =>
        Begin(
            client,
            Operation.Cancel,
            new CancelValue
            {
                Topic = Name(partition.Topic),
                Partition = partition.Partition.Value,
                Message = Id(value),
            }
        );
}
