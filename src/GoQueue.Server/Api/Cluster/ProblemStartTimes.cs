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
internal sealed class ProblemStartTimes(BrokerPorts broker, TimeProvider time) : IHostedService, IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();

    /// <summary>The start time of each problem, in the order used by <see cref="Update"/>; 0 if absent.</summary>
    private readonly long[] since = new long[5];

    private IPeerTransport? peers;
    private ITimer? timer;

    public void Join(IPeerTransport transport)
    {
        peers = transport;
        transport.OnCall(PeerMessageKind.TroubleTimes, (_, _) => new(new PeerReply(SharedBuffer.CopyOf(Write(Refresh())))));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        timer = time.CreateTimer(_ => Refresh(), null, CheckInterval, CheckInterval);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => timer?.Dispose();

    /// <summary>Adds the start times of the current problems to the response.</summary>
    public async ValueTask FillAsync(
        IClusterRequests cluster,
        ClusterHealth health,
        V1.GetClusterHealthResponse response,
        CancellationToken cancellationToken
    )
    {
        long[] began = Update(health);
        if (peers is { } others && began.Any(static when => when > 0))
        {
            await Task.WhenAll(
                cluster
                    .Brokers()
                    .Where(one => !one.Broker.IsFenced && one.Broker.Node != others.Self)
                    .Select(async one =>
                    {
                        if (
                            (
                                await others.CallAsync(
                                    one.Broker.Node,
                                    PeerMessageKind.TroubleTimes,
                                    PeerChannel.Bulk,
                                    SharedBuffer.CopyOf([]),
                                    QueryTimeout,
                                    cancellationToken
                                )
                            ).TryGet(out SharedBuffer? seen, out _)
                        )
                        {
                            using (seen)
                            {
                                Merge(seen.Span);
                            }
                        }
                    })
            );
            began = Update(health);
        }

        SetIfPresent(began[0], when => response.NoControllerSinceMs = when);
        SetIfPresent(began[1], when => response.FencedBrokersSinceMs = when);
        SetIfPresent(began[2], when => response.OfflineSinceMs = when);
        SetIfPresent(began[3], when => response.UnderMinInSyncSinceMs = when);
        SetIfPresent(began[4], when => response.UnderReplicatedSinceMs = when);
    }

    private long[] Refresh() => broker.IfOpen?.Cluster is { } cluster ? Update(cluster.Health()) : new long[since.Length];

    private long[] Update(ClusterHealth health)
    {
        bool[] isWrong =
        [
            !health.HasController,
            health.FencedBrokers.Count > 0,
            health.OfflinePartitions > 0,
            health.UnderMinInSyncPartitions > 0,
            health.UnderReplicatedPartitions > 0,
        ];
        lock (gate)
        {
            for (int i = 0; i < since.Length; i++)
            {
                since[i] =
                    !isWrong[i] ? 0
                    : since[i] > 0 ? since[i]
                    : UnixMillis.From(time).Value;
            }

            return [.. since];
        }
    }

    /// <summary>Merges another node's start times. Ignores problems that this node does not see.</summary>
    private void Merge(ReadOnlySpan<byte> seen)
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

    private static void SetIfPresent(long when, Action<long> tell)
    {
        if (when > 0)
        {
            tell(when);
        }
    }
}
