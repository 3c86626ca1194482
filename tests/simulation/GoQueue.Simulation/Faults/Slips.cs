using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Faults;

/// <summary>
/// An operator who starts nodes with the wrong disk or at another address, one node at a time, while other faults go on. A topic with one
/// replica per partition must keep its messages.
/// </summary>
internal sealed class Slips(ClientWorld world, int number, IReadOnlyList<SimulatedHost> hosts, Nemesis nemesis)
    : SimulatedClient(world, number, "slips")
{
    private const string SingleTopic = "single";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<TopicPartition, Offset> acknowledged = [];
    private readonly List<string> made = [];

    public override string ToString() => $"slips [{string.Join(", ", made)}]";

    protected override async Task WorkAsync()
    {
        TopicImage topic = await CreateAsync();
        do
        {
            await PauseAsync(1000);
            await UntilAsync(() => hosts.Any(LeadsRepairedQuorum));
            await PublishAsync(Random.Pick(Probe.All(topic)), AnyHost());
            SimulatedHost victim = Random.Pick(hosts);
            await (
                Random.Below(topic.Hosts.Contains(victim.Node) ? 2 : 4) switch // the last two slips destroy data
                {
                    0 => BootWithoutVolumeAsync(victim, topic),
                    1 => MoveAsync(victim),
                    2 => BootCopyAsync(victim),
                    _ => FormAloneAsync(victim),
                }
            );
        } while (!World.IsStopping);

        await CheckAsync(topic);
    }

    /// <summary>Until the previous slip is repaired, the quorum does not bear the loss of another disk.</summary>
    private bool LeadsRepairedQuorum(SimulatedHost host) =>
        host.Program is ClusterBroker { Quorum.Status: { IsLeader: true } status }
        && status.Members.Count(static one => one.Role == QuorumRole.Voter) >= 3
        && status.Members.All(one => one.IsCaughtUp && hosts.Any(known => known.Incarnation == one.Member.Incarnation));

    /// <summary>To the cluster, this is also an empty node with a duplicate id that starts while the original is down.</summary>
    private async Task BootWithoutVolumeAsync(SimulatedHost victim, TopicImage topic)
    {
        made.Add($"{victim.Node} without its volume");
        victim.Crash((CrashMode)Random.Below(3));
        Action mount = victim.Unmount();
        victim.Boot();
        long until = World.Loop.Now + (Random.Between(1, Random.Coin() ? 1000 : 8000) * TimeSpan.TicksPerMillisecond);
        while (World.Loop.Now < until)
        {
            await PublishAsync(Random.Pick(Probe.All(topic)), victim.Index);
            await PauseAsync(10);
        }

        await LoseDiskAsync(victim, mount);
    }

    /// <summary>The other nodes learn the new address with a delay.</summary>
    private async Task MoveAsync(SimulatedHost victim)
    {
        made.Add($"{victim.Node} moves");
        await UntilAsync(() => nemesis.DiskLoss is { IsUnderWay: false });
        victim.Crash((CrashMode)Random.Below(3));
        victim.HostName = $"moved-{made.Count}";
        nemesis.Isolate(victim.Index, Random.Between(1, 5000) * TimeSpan.TicksPerMillisecond);
        victim.Boot();
    }

    /// <summary>A copy of the disk starts in place of the original, which has run on.</summary>
    private async Task BootCopyAsync(SimulatedHost victim)
    {
        made.Add($"{victim.Node} from a copy");
        await UntilAsync(() => victim.HasServed);
        DiskImage copy = DiskImage.Of(victim.Disk.Root);
        await PauseAsync(3000);
        await LoseDiskAsync(victim, () => victim.Restore(copy));
        await AwaitWholeAsync(victim); // until then, a second fault can lose messages
        victim.IsDamaged = false;
        nemesis.DiskLoss!.End();
    }

    /// <summary>The handshake rejects a founder with an empty disk, so the cluster sees refused connections until it is set up again.</summary>
    private async Task FormAloneAsync(SimulatedHost victim)
    {
        made.Add($"{victim.Node} forms alone");
        await LoseDiskAsync(victim, () =>
        {
            victim.Wipe();
            victim.Retire();
        });
        await PauseAsync(5000);
        victim.PutToUse();
        victim.Boot();
    }

    /// <summary>The disk that is replaced may have acknowledged messages, so it goes only while other replicas have them.</summary>
    private async Task LoseDiskAsync(SimulatedHost victim, Action replace)
    {
        DiskLoss loss = nemesis.DiskLoss!;
        await AwaitWholeAsync(victim);
        loss.Happen(Random.Coin() ? CrashMode.KeepAll : CrashMode.DropUnflushed, replace);
        victim.Boot();
        await UntilAsync(() => !loss.IsUnderWay || loss.IsKnown());
        loss.End();
    }

    private Task AwaitWholeAsync(SimulatedHost victim) =>
        UntilAsync(() =>
        {
            nemesis.PrepareLoss(victim);
            return nemesis.DiskLoss!.MayHappen();
        });

    private async Task<TopicImage> CreateAsync()
    {
        CreateTopic request = new(SingleTopic, 2, new TopicSettingsPatch { ReplicationFactor = 1, RetentionMillis = -1 });
        TopicImage? topic;
        while (!World.NewestImage().TryGetTopic(SingleTopic, out topic))
        {
            await World.Network.CallAsync(Process, AnyHost(), node => node.Topics.CreateAsync(request, default), Timeout);
            await PauseAsync(50);
        }

        return topic;
    }

    /// <summary>Returns whether the message was acknowledged. Its offset must follow all earlier acknowledged ones.</summary>
    private async Task<bool> PublishAsync(TopicPartition partition, int host)
    {
        using RecordBatchBuilder builder = new();
        builder.TryAppend(UnixMillis.From(Process.Time), [], keyIsNull: true, "single"u8, valueIsNull: false, [], int.MaxValue);
        using SharedBuffer built = builder.Build();
        byte[] batch = built.Span.ToArray();
        ClientAnswer<PublishReceipt> answer = await World.Network.CallAsync(
            Process,
            host,
            node => ((ClusterBroker)node).Broker!.Api.Routes.PublishAsync(new(partition, SharedBuffer.CopyOf(batch), Acks.All)),
            Timeout
        );
        if (answer is not { IsKnown: true, Value.Error.Code: ErrorCode.None })
        {
            return false;
        }

        SimulationFailure.Unless(
            !acknowledged.TryGetValue(partition, out Offset last) || answer.Value.BaseOffset > last,
            "L1",
            $"partition {partition} with one replica reuses offset {answer.Value.BaseOffset}"
        );
        acknowledged[partition] = answer.Value.BaseOffset;
        return true;
    }

    /// <summary>The run fails unless every node is registered with its disk and address, and every partition takes a message.</summary>
    private async Task CheckAsync(TopicImage topic)
    {
        await UntilAsync(() =>
            hosts.All(host =>
                World.NewestImage().TryGetBroker(host.Node, out BrokerImage? broker)
                && (broker.Incarnation, broker.Endpoints.Http.Host, broker.IsFenced) == (host.Incarnation, host.HostName, false)
            )
        );
        foreach (TopicPartition partition in Probe.All(topic))
        {
            while (!await PublishAsync(partition, AnyHost()))
            {
                await PauseAsync(200);
            }
        }
    }

    private async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), Process.Time);
        }
    }
}
