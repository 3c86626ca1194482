using GoQueue.Chaos.Workloads.Groups;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>The protocol that the clients use.</summary>
internal enum ClientInterface
{
    /// <summary>The client library and REST.</summary>
    Native,
    Kafka,
    Sqs,
}

/// <summary>What the clients do, and how much of it.</summary>
internal sealed record WorkloadPlan
{
    /// <summary>The names of the default workloads, as on the command line.</summary>
    public static readonly IReadOnlyList<string> Names =
    [
        "log",
        "idempotent",
        "offsets",
        "register",
        "queue",
        "group",
        "delay",
        "transaction",
        "pipeline",
        "repeat",
        "priority",
        "limits",
        "idle",
    ];

    /// <summary>The workloads that run only on request. An attached cluster below format level 6 would fail them.</summary>
    public static readonly IReadOnlyList<string> OptionalNames = ["space"];

    private static readonly Dictionary<string, object> StrictPriorities = new() { ["priorityWeights"] = "strict" };
    private static readonly Dictionary<string, object> Patient = new()
    {
        ["maxAttempts"] = 1000,
        ["retryBackoffMs"] = 100,
        ["retryBackoffType"] = "linear",
    };

    public required string Topic { get; init; }

    /// <summary>The group whose workers share the messages of the topic.</summary>
    public string SharedGroup => Interface == ClientInterface.Sqs ? $"{Topic}.sqs" : $"{Topic}-workers";

    /// <summary>The group whose members have partitions of their own.</summary>
    public string ExclusiveGroup => $"{Topic}-owners";

    /// <summary>The plan of the priority topic, which has one partition and its own group.</summary>
    public WorkloadPlan Priorities =>
        this with
        {
            Topic = $"{Topic}-priorities",
            Partitions = 1,
            Chosen = Chosen.Contains("priority") ? ["queue"] : [],
            Settings = StrictPriorities,
        };

    /// <summary>The plan of the pipelines' input topic, whose settings keep inputs from being dead-lettered.</summary>
    public WorkloadPlan Inputs =>
        this with
        {
            Topic = $"{Topic}-inputs",
            Chosen = Chosen.Contains("pipeline") ? ["group"] : [],
            Settings = Patient,
        };

    /// <summary>The plan of the topic whose group has a filter and limits.</summary>
    public WorkloadPlan Limits => Jobs("limits", JobClients.Limited);

    /// <summary>The plan of the topic that has many more workers than messages.</summary>
    public WorkloadPlan Idle => Jobs("idle", JobClients.Unlimited);

    /// <summary>The plan of the topic that must free settled messages to stay within its size limit.</summary>
    public WorkloadPlan Space =>
        Jobs("space", SpaceClients.Policy) with
        {
            Partitions = 1,
            Bytes = SpaceClients.MessageBytes,
            Settings = SpaceClients.Settings,
            IsTiered = false,
        };

    /// <summary>The plan of the SQS FIFO queue.</summary>
    public WorkloadPlan Fifo =>
        this with
        {
            Topic = $"{Topic}.fifo",
            Partitions = 1,
            Chosen = Chosen.Contains("fifo") ? ["queue"] : [],
            IsFifo = true,
        };

    /// <summary>The plans of the three queues of each SNS topic; empty without those workloads.</summary>
    public IReadOnlyList<WorkloadPlan> FanOut =>
        [
            .. Enumerable
                .Range(0, Chosen.Contains("fanout") ? 3 : 0)
                .Select(part => this with { Topic = $"{Topic}-copy{part}", Partitions = part + 1, Chosen = ["queue"], Part = part }),
            .. Enumerable
                .Range(0, Chosen.Contains("fifo-fanout") ? 3 : 0)
                .Select(part => Fifo with { Topic = $"{Topic}-copy{part}.fifo", Chosen = ["queue"], Part = part }),
        ];

    /// <summary>Set for a queue of the fan-out: the line of each message that identifies it in this queue.</summary>
    public int? Part { get; init; }

    /// <summary>The plans of all topics that are there for the whole run.</summary>
    public IReadOnlyList<WorkloadPlan> Topics =>
        [this, .. new[] { Priorities, Inputs, Limits, Idle, Space, Fifo }.Where(static one => one.Chosen.Count > 0), .. FanOut];

    /// <summary>Topic settings other than replication.</summary>
    public IReadOnlyDictionary<string, object> Settings { get; init; } = new Dictionary<string, object>();

    /// <summary>The declaration of the shared group; null leaves the group undeclared.</summary>
    public QueuePolicy? Policy { get; init; }

    public bool HasPriorities => Settings == StrictPriorities;

    public bool FreesSettled => Settings == SpaceClients.Settings;

    public int Partitions { get; init; } = 3;

    public int Replicas { get; init; } = 3;

    public int MinInSync { get; init; } = 2;

    /// <summary>Messages a second of all senders together.</summary>
    public int Rate { get; init; } = 200;

    /// <summary>Bytes of a message.</summary>
    public int Bytes { get; init; } = 200;

    /// <summary>Clients (a sender and a reader each) in processes of their own.</summary>
    public int ClientProcesses { get; init; }

    /// <summary>The seed for the clients' random choices.</summary>
    public int Seed { get; init; }

    public IReadOnlyList<string> Chosen { get; init; } = Names;

    public ClientInterface Interface { get; init; }

    /// <summary>Whether the topic is an SQS FIFO queue.</summary>
    public bool IsFifo { get; init; }

    /// <summary>Whether the topics are tiered, without local retention.</summary>
    public bool IsTiered { get; init; }

    /// <summary>Returns the part of a stored value that is a message body of this topic.</summary>
    public ReadOnlySpan<byte> PartOf(ReadOnlySpan<byte> value)
    {
        for (int i = 0; i < Part; i++)
        {
            value = value[(value.IndexOf((byte)'\n') + 1)..];
        }

        return Part is not null && value.IndexOf((byte)'\n') is >= 0 and int end ? value[..end] : value;
    }

    private WorkloadPlan Jobs(string workload, QueuePolicy policy) =>
        this with
        {
            Topic = $"{Topic}-{workload}",
            Chosen = Chosen.Contains(workload) ? ["queue"] : [],
            Policy = policy,
        };
}
