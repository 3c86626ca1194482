using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Generation;

/// <summary>
/// Generates histories of a correct broker. Operations overlap, and each takes effect atomically between its call and its response. Some
/// have unknown outcomes and may take effect later. The checker must find no anomaly in these histories, and known anomalies in their
/// mutations.
/// </summary>
public sealed partial class ModelHistory
{
    private readonly ModelOptions options;
    private readonly IHistoryRecorder recorder;
    private readonly Random random;
    private readonly List<Pending> pending = [];
    private readonly List<int> idle = [];
    private readonly Dictionary<int, Client> clients = [];
    private int asked;

    private ModelHistory(ModelOptions options, IHistoryRecorder recorder, ModelClock clock)
    {
        this.options = options;
        this.recorder = recorder;
        this.clock = clock;
        random = new Random(options.Seed);
        log = [.. Enumerable.Range(0, options.Partitions).Select(static _ => new ModelPartition())];
    }

    /// <summary>Returns the configuration with which to check a generated history.</summary>
    public static RunConfiguration Configuration(ModelOptions options) =>
        new()
        {
            Nodes = 3,
            Topics =
            [
                new TopicConfiguration
                {
                    Name = LogTopic,
                    Partitions = options.Partitions,
                    ReplicationFactor = 3,
                    MinInSyncReplicas = 2,
                },
                new TopicConfiguration
                {
                    Name = QueueTopic,
                    Partitions = 1,
                    ReplicationFactor = 3,
                    MinInSyncReplicas = 2,
                    Queues = [Group],
                },
            ],
            ClockBoundMillis = 0,
        };

    /// <summary>A history in memory.</summary>
    public static IReadOnlyList<HistoryEvent> Generate(ModelOptions options)
    {
        ModelClock clock = new();
        HistoryList list = new(() => clock.Now);
        new ModelHistory(options, list, clock).Run();
        return list.Events;
    }

    /// <summary>A history in a file.</summary>
    public static void Generate(ModelOptions options, string path)
    {
        ModelClock clock = new();
        RunDescription run = new()
        {
            Id = $"model-{options.Seed}",
            Seed = options.Seed,
            ProductVersion = "model",
            Started = DateTimeOffset.UnixEpoch,
            Configuration = Configuration(options),
        };
        using HistoryWriter writer = HistoryWriter.Create(path, run, () => clock.Now);
        new ModelHistory(options, writer, clock).Run();
        writer.Complete();
    }

    private void Run()
    {
        recorder.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.Workload });
        Prepare();
        while (asked < options.Operations || pending.Exists(static operation => !operation.HasResponse))
        {
            clock.Advance(random.Next(1_000, 200_000));
            DeliverDue();
            Step();
        }

        pending.Clear(); // remaining operations with unknown outcomes never take effect
        Final();
    }

    /// <summary>Performs one random step: an invocation, an effect or a response.</summary>
    private void Step()
    {
        int choice = random.Next(3);
        if (choice == 0 || pending.Count == 0)
        {
            if (
                asked < options.Operations
                && (idle.Count > 0 || pending.Count(static operation => !operation.HasResponse) < options.Clients)
            )
            {
                Ask(TakeClient());
            }

            return;
        }

        int at = random.Next(pending.Count);
        Pending operation = pending[at];
        if (choice == 1 || operation.HasResponse)
        {
            TakeEffect(operation);
        }
        else
        {
            Respond(operation);
        }

        if (operation.HasResponse && (operation.HasHappened || random.Next(20) == 0))
        {
            pending.RemoveAt(at); // and of those that were unknown, some never happen
        }
    }

    private static void TakeEffect(Pending operation)
    {
        if (!operation.HasHappened)
        {
            operation.Result = operation.Effect();
            operation.HasHappened = true;
        }
    }

    private void Respond(Pending operation)
    {
        if (random.Next(100) < options.UnknownPercent)
        {
            recorder.Info(operation.Process, operation.Operation, operation.Asked, "TIMEOUT");
            clients.Remove(operation.Process);
        }
        else if (operation.HasHappened)
        {
            (EventType type, OperationValue value, string? error) = operation.Result!.Value;
            recorder.Record(operation.Process, type, operation.Operation, value, error, node: "1");
            idle.Add(operation.Process);
        }
        else if (operation.Operation is Operation.Send or Operation.Schedule && random.Next(20) == 0)
        {
            recorder.Fail(operation.Process, operation.Operation, operation.Asked, "OVERLOADED");
            operation.Result = (EventType.Fail, operation.Asked, null);
            operation.HasHappened = true; // prevents the operation from taking effect later
            idle.Add(operation.Process);
        }
        else
        {
            return; // no response yet
        }

        operation.HasResponse = true;
    }

    private Client TakeClient()
    {
        if (idle.Count == 0)
        {
            Client fresh = new(recorder.NewProcess());
            clients.Add(fresh.Process, fresh);
            return fresh;
        }

        int at = random.Next(idle.Count);
        Client client = clients[idle[at]];
        idle.RemoveAt(at);
        return client;
    }

    private void Begin(Client client, Operation operation, OperationValue value, Func<(EventType, OperationValue, string?)> effect)
    {
        asked++;
        recorder.Invoke(client.Process, operation, value);
        pending.Add(new Pending(client.Process, operation, value, effect));
    }

    private sealed class Pending(
        int process,
        Operation operation,
        OperationValue asked,
        Func<(EventType Type, OperationValue Value, string? Error)> effect
    )
    {
        public int Process { get; } = process;

        public Operation Operation { get; } = operation;

        public OperationValue Asked { get; } = asked;

        public Func<(EventType Type, OperationValue Value, string? Error)> Effect { get; } = effect;

        public (EventType Type, OperationValue Value, string? Error)? Result { get; set; }

        public bool HasHappened { get; set; }

        public bool HasResponse { get; set; }
    }

    private sealed class Client(int process)
    {
        public int Process { get; } = process;

        public long Counter { get; set; }

        public Dictionary<int, long> Positions { get; } = [];

        public int Epoch { get; set; }

        public List<SettledMessage> Leased { get; } = [];
    }
}

/// <summary>Virtual time in nanoseconds.</summary>
internal sealed class ModelClock
{
    public long Now { get; private set; }

    public void Advance(long nanos) => Now += nanos;
}
