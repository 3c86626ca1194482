using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.History.Checking;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;
using MessageId = GoQueue.History.Events.MessageId;

namespace GoQueue.Simulation.Clients;

/// <summary>
/// What the clients of a run asked and were told, as a history in memory, judged at the end by the checker that judges real clusters. It
/// knows nothing of what goes on inside: what it finds, a user could have found. Times are simulated; topics are named by their ids.
/// </summary>
internal sealed partial class ClientHistory(SimulationLoop loop)
{
    private const int NanosPerTick = 100;

    /// <summary>A creation is written down when it is known, whoever asked for it.</summary>
    private const int NobodyInParticular = -1;

    private readonly HistoryList list = new(() => loop.Now * NanosPerTick);
    private readonly Dictionary<int, int> processes = [];
    private readonly SortedDictionary<TopicId, TopicConfiguration> topics = [];

    private RunConfiguration Configuration =>
        new()
        {
            Topics = [.. topics.Values],
            DoLeasesSurviveFaults = false,
            ObservationBoundMillis = 1000,
            ClockBoundMillis = 10,
            RebalanceBoundMillis = 20_000,
        };

    /// <summary>Operations that clients asked for.</summary>
    public int Asked { get; private set; }

    /// <param name="hasOrderedKeys">The group of its workers keeps the order of keys.</param>
    public void Created(TopicImage topic, bool hasOrderedKeys)
    {
        TopicConfiguration known = Describe(topic);
        // else messages go unsettled
        topics.TryAdd(
            topic.Id,
            known with
            {
                HasOrderedKeys = hasOrderedKeys && known is { Cleanup: TopicCleanup.Delete, RetentionMillis: null },
            }
        );
        Begin(NobodyInParticular, Operation.Create, new TopicValue { Topic = Name(topic.Id), Id = Name(topic.Id) }).Ok();
    }

    /// <summary>A batch is to be published, and repeated until its outcome is known.</summary>
    public RecordedCall Send(
        int client,
        TopicPartition partition,
        long first,
        int count,
        bool isCompacted,
        ProducerIdentity? identity = null,
        SendAcks acks = SendAcks.All,
        bool hasIds = false,
        PriorityLane? lane = null
    )
    {
        SendValue value = new()
        {
            Topic = Name(partition.Topic),
            Partition = partition.Partition.Value,
            IsIdempotent = identity is not null || hasIds,
            Producer = identity is { } known ? $"producer {known.Id}" : null,
            Acks = acks,
            Priority = lane?.ToString(),
            Records = [.. Enumerable.Range(0, count).Select(i => Record(null, first + i, isCompacted))],
        };
        return Begin(client, Operation.Send, value);
    }

    public RecordedCall Poll(int client, TopicPartition partition, Offset from, bool isFollower) =>
        Begin(client, Operation.Poll, Polled(partition, from, [], null, isFollower));

    /// <summary>The answer of a poll: before anybody else looks at it, so that it is there even if looking ends the run.</summary>
    public static PollValue Polled(TopicPartition partition, Offset from, FetchResult result, bool isCompacted, bool isFollower) =>
        Polled(partition, from, Records(from, result, isCompacted), result.NextOffset.Value, isFollower);

    public RecordedCall EndOffset(int client, TopicPartition partition) =>
        Begin(client, Operation.EndOffset, new EndOffsetValue { Topic = Name(partition.Topic), Partition = partition.Partition.Value });

    public RecordedCall Delete(int client, TopicId topic) =>
        Begin(client, Operation.Delete, new TopicValue { Topic = Name(topic), Id = Name(topic) });

    /// <summary>A partition was read from its start to its end.</summary>
    public void FinalRead(TopicPartition partition, Offset start, Offset end, IReadOnlyList<HistoryRecord> records) =>
        list.Observe(
            Operation.FinalRead,
            new FinalReadValue
            {
                Topic = Name(partition.Topic),
                Partition = partition.Partition.Value,
                Records = records,
                Start = start.Value,
                End = end.Value,
                IsLast = true,
            }
        );

    /// <summary>
    /// The cluster is not well again within the bound after the last fault, as the harness of a real cluster would have noticed.
    /// </summary>
    public void NotWell(string what) =>
        list.Record(HistoryProcess.Harness, EventType.Info, Operation.Phase, new PhaseValue { Phase = RunPhase.Recovered }, what);

    /// <summary>What a node says of a partition.</summary>
    public void Leader(NodeId node, string boot, TopicImage topic, PartitionImage partition) =>
        list.Observe(
            Operation.Leader,
            new LeaderValue
            {
                Topic = Name(topic.Id),
                Partition = partition.Index.Value,
                Leader = partition.Leader?.Value,
                LeaderEpoch = partition.LeaderEpoch.Value,
                PartitionEpoch = partition.PartitionEpoch.Value,
                InSync = [.. partition.InSync.Select(member => member.Value)],
                Eligible = [.. partition.EligibleLeaders.Select(member => member.Value)],
                // A restarted sole eligible replica loses to a longer log in any topic (docs/adr/0070). L1 still checks the messages.
                IsUncleanAllowed = topic.Settings.UncleanLeaderElection || partition is { AwaitsComparison: true, Eligible.Count: 1 },
                Boot = boot,
            },
            node.Value
        );

    /// <summary>
    /// How far a node has applied the metadata, and the term in which it says that it leads the quorum; -1 when it does not.
    /// </summary>
    public void Metadata(NodeId node, string boot, long version, long led)
    {
        list.Observe(Operation.Metadata, new MetadataValue { Version = version, Boot = boot }, node.Value);
        if (led >= 0)
        {
            list.Observe(Operation.Raft, new RaftValue { Fact = RaftFact.Leads, Term = led }, node.Value);
        }
    }

    public void Audit(NodeId node, ClusterEvent election) =>
        list.Observe(
            Operation.Audit,
            new AuditValue
            {
                Kind = "unclean-election",
                Topic = Name(election.Partition.Topic),
                Partition = election.Partition.Partition.Value,
                LeaderEpoch = election.LeaderEpoch.Value,
            },
            node.Value
        );

    /// <summary>All topics that there are.</summary>
    public void Topics(NodeId node, IReadOnlyList<TopicImage> all) =>
        list.Observe(
            Operation.Topics,
            new TopicsValue { Topics = [.. all.Select(topic => new TopicEntry(Name(topic.Id), Name(topic.Id)))], IsCurrent = true },
            node.Value
        );

    /// <summary>What the history shows; whether it is complete is not asked, for some runs end early.</summary>
    public Verdict Judge() => Check(list.Events);

    /// <summary>Checks final reads that come from a cluster that was restored from a backup.</summary>
    public Verdict CheckRestored(long backupTicks) => Check(RestoredHistory.Of(list.Events, backupTicks * NanosPerTick));

    private Verdict Check(IEnumerable<HistoryEvent> events) =>
        HistoryChecker.Check(
            events,
            new CheckOptions
            {
                Configuration = Configuration,
                MinimumOk = 0,
                NeedsFinalPhase = false,
            }
        );

    /// <summary>Keeps it in a file, for <c>goqueue verify check</c> and <c>report</c>.</summary>
    public void Write(string path)
    {
        long now = 0;
        RunDescription run = new()
        {
            Id = $"simulation-{loop.Seed}",
            Seed = (long)loop.Seed,
            ProductVersion = "simulated",
            Started = DateTimeOffset.UnixEpoch,
            Configuration = Configuration,
        };
        using HistoryWriter writer = HistoryWriter.Create(path, run, () => now);
        foreach (HistoryEvent one in list.Events)
        {
            now = one.Time;
            writer.Record(one.Process, one.Type, one.Operation, one.Value, one.Error, one.Node);
        }

        writer.Complete();
    }

    public static List<HistoryRecord> Records(Offset from, FetchResult result, bool isCompacted)
    {
        List<HistoryRecord> read = [];
        foreach (BufferSlice slice in result.Slices)
        {
            RecordBatchSequence batches = new(slice.Span);
            while (batches.MoveNext())
            {
                if (new RecordBatchHeader(batches.Current).IsControl)
                {
                    continue;
                }

                using RecordBatchReader records = RecordBatchReader.Open(batches.Current, RecordReadLimits.Default, out Error? error);
                if (error is not null)
                {
                    read.Add(
                        new HistoryRecord(new RecordBatchHeader(batches.Current).BaseOffset.Value, null)
                        {
                            Damage = "a batch that cannot be read",
                        }
                    );
                    continue;
                }

                foreach (Record record in records)
                {
                    if (record.Offset >= from)
                    {
                        read.Add(Record(record.Offset.Value, MessageValue.Read(record), isCompacted));
                    }
                }
            }
        }

        return read;
    }

    private static HistoryRecord Record(long? offset, long value, bool isCompacted)
    {
        if (value < 0)
        {
            return new HistoryRecord(offset, null) { Damage = "a body that nobody makes" };
        }

        return new HistoryRecord(offset, new(MessageValue.ClientOf(value), MessageValue.CounterOf(value)))
        {
            Key = MessageValue.KeyOf(value),
            IsTombstone = isCompacted && MessageValue.IsTombstone(value),
        };
    }

    private static PollValue Polled(
        TopicPartition partition,
        Offset from,
        IReadOnlyList<HistoryRecord> records,
        long? next,
        bool isFollower
    ) =>
        new()
        {
            IsFollower = isFollower,
            Partitions =
            [
                new PolledPartition
                {
                    Topic = Name(partition.Topic),
                    Partition = partition.Partition.Value,
                    From = from.Value,
                    Records = records,
                    Next = next,
                },
            ],
        };

    private static string Name(TopicId topic) => topic.ToString();

    private static TopicConfiguration Describe(TopicImage topic) =>
        new()
        {
            Name = Name(topic.Id),
            Partitions = topic.Partitions.Count,
            Cleanup = topic.Settings.CleanupPolicy == CleanupPolicy.Compact ? TopicCleanup.Compact : TopicCleanup.Delete,
            RetentionMillis = topic.Settings.RetentionMillis >= 0 ? 0 : null, // clocks jump, so retention may come at any time
            Queues = [SharedGroup],
        };

    private int ProcessOf(int client)
    {
        if (!processes.TryGetValue(client, out int process))
        {
            processes.Add(client, process = list.NewProcess());
        }

        return process;
    }

    private RecordedCall Begin(int client, Operation operation, OperationValue value) => Begin(ProcessOf(client), client, operation, value);

    /// <summary>One of several operations that a client asks for at once.</summary>
    private RecordedCall BeginBeside(Operation operation, OperationValue value) => Begin(list.NewProcess(), null, operation, value);

    private RecordedCall Begin(int process, int? client, Operation operation, OperationValue value)
    {
        Asked++;
        list.Invoke(process, operation, value);
        return new RecordedCall(this, process, client, operation, value);
    }

    /// <summary>An operation that was asked and must be ended, once.</summary>
    /// <param name="client">Whose process it is; null when it is the operation's own.</param>
    internal sealed class RecordedCall(ClientHistory history, int process, int? client, Operation operation, OperationValue asked)
    {
        public void Ok(Func<OperationValue, OperationValue>? answer = null) => End(EventType.Ok, answer?.Invoke(asked) ?? asked, null);

        /// <summary>A batch stands there, one message behind the other.</summary>
        public void Stored(Offset baseOffset) =>
            Ok(value =>
            {
                SendValue send = (SendValue)value;
                return send.Acks == SendAcks.None
                    ? send
                    : send with
                    {
                        Records = [.. send.Records.Select((record, i) => record with { Offset = baseOffset.Value + i })],
                    };
            });

        /// <summary>It certainly has no effect.</summary>
        public void Refused(Error error) => End(EventType.Fail, asked, ErrorCodes.Name(error.Code));

        /// <summary>Nobody knows; the client goes on as a new process.</summary>
        public void Unknown()
        {
            End(EventType.Info, asked, "unknown");
            if (client is { } asking)
            {
                history.processes.Remove(asking);
            }
        }

        private void End(EventType type, OperationValue value, string? error) =>
            history.list.Record(process, type, operation, value, error);
    }
}
