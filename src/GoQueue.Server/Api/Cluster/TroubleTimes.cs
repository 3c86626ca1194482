using System.Buffers;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>
/// Tracks when each cluster health problem began, by polling every few seconds. Nodes detect problems at different times and lose the times
/// on restart, so responses use the earliest time that any node knows.
/// </summary>
internal sealed class TroubleTimes(BrokerPorts broker, TimeProvider time) : IHostedService, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();

    /// <summary>The start time of each problem, in the order used by <see cref="Note"/>; 0 if absent.</summary>
    private readonly long[] since = new long[5];

    private IPeerTransport? peers;
    private ITimer? timer;

    public void Join(IPeerTransport transport)
    {
        peers = transport;
        transport.OnCall(PeerMessageKind.TroubleTimes, (_, _) => new(new PeerReply(SharedBuffer.CopyOf(Write(Look())))));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        timer = time.CreateTimer(_ => Look(), null, Pause, Pause);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => timer?.Dispose();

    /// <summary>Adds the start times of the current problems to the response.</summary>
    public async ValueTask FillAsync(IClusterRequests cluster, ClusterHealth health, V1.GetClusterHealthResponse answer, CancellationToken cancellationToken)
    {
        long[] began = Note(health);
        if (peers is { } others && began.Any(static when => when > 0))
        {
            await Task.WhenAll(cluster.Brokers().Where(one => !one.Broker.IsFenced && one.Broker.Node != others.Self).Select(async one =>
            {
                if ((await others.CallAsync(one.Broker.Node, PeerMessageKind.TroubleTimes, PeerChannel.Bulk, SharedBuffer.CopyOf([]), Patience, cancellationToken)).TryGet(out SharedBuffer? seen, out _))
                {
                    using (seen)
                    {
                        Learn(seen.Span);
                    }
                }
            }));
            began = Note(health);
        }

        Tell(began[0], when => answer.NoControllerSinceMs = when);
        Tell(began[1], when => answer.FencedBrokersSinceMs = when);
        Tell(began[2], when => answer.OfflineSinceMs = when);
        Tell(began[3], when => answer.UnderMinInSyncSinceMs = when);
        Tell(began[4], when => answer.UnderReplicatedSinceMs = when);
    }

    private long[] Look() => broker.IfOpen?.Cluster is { } cluster ? Note(cluster.Health()) : new long[since.Length];

    private long[] Note(ClusterHealth health)
    {
        bool[] isWrong = [!health.HasController, health.FencedBrokers.Count > 0, health.OfflinePartitions > 0, health.UnderMinInSyncPartitions > 0, health.UnderReplicatedPartitions > 0];
        lock (gate)
        {
            for (int i = 0; i < since.Length; i++)
            {
                since[i] = !isWrong[i] ? 0 : since[i] > 0 ? since[i] : UnixMillis.From(time).Value;
            }

            return [.. since];
        }
    }

    /// <summary>Merges another node's start times. Ignores problems that this node does not see.</summary>
    private void Learn(ReadOnlySpan<byte> seen)
    {
        FieldReader from = new(seen);
        lock (gate)
        {
            for (int i = 0; i < since.Length; i++)
            {
                long when = from.ReadInt64();
                since[i] = when > 0 ? Math.Min(since[i], when) : since[i];
            }
        }
    }

    private static ReadOnlySpan<byte> Write(long[] times)
    {
        ArrayBufferWriter<byte> to = new(times.Length * sizeof(long));
        foreach (long when in times)
        {
            to.WriteInt64(when);
        }

        return to.WrittenSpan;
    }

    private static void Tell(long when, Action<long> tell)
    {
        if (when > 0)
        {
            tell(when);
        }
    }
}
