using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.PlantedFaults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Invariants;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm;

/// <summary>What the clients of a swarm run share. A promotion changes the cluster, and a restore changes the topic.</summary>
internal sealed class SwarmWorld(SimulationLoop loop, SwarmPlan plan)
{
    /// <summary>The Unix time at which a run starts.</summary>
    public static readonly long Epoch = new DateTimeOffset(new HostClock(0, 0).Wall(0), TimeSpan.Zero).ToUnixTimeMilliseconds();

    private readonly SeededStream aims = new(loop.Seed, "aims");

    public SimulationLoop Loop => loop;

    public SwarmPlan Plan => plan;

    public Ledger Ledger => field ??= new(plan.Features, plan.Promises, () => Now);

    public required SimulatedCluster Cluster { get; set; }

    /// <summary>One for each cluster of a run that releases messages.</summary>
    public required IReadOnlyDictionary<SimulatedCluster, ReleaseAudit> Releases { get; init; }

    public required FaultSource Fault { get; init; }

    /// <summary>The topic as the clients last saw it.</summary>
    public TopicImage Topic { get; set; } = null!;

    public string DeadLetterTopic => plan.Has(Feature.Sqs) ? $"dead{plan.Suffix}" : $"{Topic.Name}.dlq";

    /// <summary>Once set, producers and operators stop, and consumers process every message.</summary>
    public bool IsDraining { get; set; }

    /// <summary>The start of the last round in which the Kafka consumer found no message.</summary>
    public double KafkaIdleAt { get; set; }

    /// <summary>The node of each request that is changing the topic or a group, even if its client has stopped waiting.</summary>
    public List<BrokerApi> Changing { get; } = [];

    /// <summary>While set, the clients use no feature of the newest format level.</summary>
    public bool IsUpgrading { get; set; }

    /// <summary>The SNS topic to which the queue subscribes; null until it exists.</summary>
    public string? SnsTopic { get; set; }

    public string MirrorQueue => $"mirror{plan.Suffix}";

    /// <summary>The number of crashes that may still be aimed at an event.</summary>
    public int AimedCrashes { get; set; }

    /// <summary>Called with the first message of a settlement while its transaction is open.</summary>
    public Action<Message>? Enlisted { get; set; }

    public double NextDiscardAt { get; set; }

    public int Actors { get; set; }

    public double Now => (double)loop.Now / TimeSpan.TicksPerMillisecond;

    /// <summary>Sometimes crashes the leader of a partition within the next milliseconds.</summary>
    public void Aim(int partition)
    {
        if (AimedCrashes > 0 && aims.Below(4) == 0 && Cluster.World.TrueLeader(new TopicPartition(Topic.Id, new(partition))) is int leader)
        {
            AimedCrashes--;
            Cluster.Nemesis.TakeDown(leader, aims.Between(1, 3 * TimeSpan.TicksPerMillisecond));
        }
    }

    /// <summary>Looks into the brokers without a request, so it does not change the run.</summary>
    public bool HasMergedRanges() =>
        Cluster.Hosts.Exists(static host =>
            host is { IsUp: true, Program: ClusterBroker { Broker: { } broker } }
            && broker.Replicas.Any(static one =>
                Enumerable.Range(0, (int)one.LogEnd.Value / 4).Any(i => one.State.Cursors.IsApproximate(new Offset(4 * i)))
            )
        );

    /// <summary>Returns the broker's name for a group of the ledger.</summary>
    public string NameOf(string group) => group == Ledger.Main && plan.Has(Feature.Sqs) ? $"{Topic.Name}.sqs" : group;
}
