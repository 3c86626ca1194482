using GoQueue.Core;
using GoQueue.Storage;

namespace GoQueue.Consensus;

/// <summary>Timeouts, limits and intervals of the Raft metadata log. All members should use the same timing values.</summary>
public sealed record RaftOptions
{
    /// <summary>
    /// The interval between leader heartbeats. Default 50 ms. A shorter interval detects failures sooner but sends more messages.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The minimum election timeout. Default 300 ms. Must be at least three heartbeat intervals, so that one late message does not cause an
    /// election.
    /// </summary>
    public TimeSpan ElectionTimeoutMin { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// The maximum election timeout. Each member picks a random timeout in the range, so that members rarely campaign simultaneously. A
    /// leader without contact to a majority for this long steps down. Default 600 ms.
    /// </summary>
    public TimeSpan ElectionTimeoutMax { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// The maximum delay before the first pre-vote after the connection to the leader breaks. Default 20 ms, enough for the other members
    /// to detect the break too.
    /// </summary>
    public TimeSpan LinkLossDelay { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Lets a leader serve reads without a heartbeat round while its lease is valid. A broken connection then no longer triggers an early
    /// election, because no other leader may be elected during a lease. Default off; a round costs one round trip.
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>The maximum bytes of entries in one message. Default 128 KiB. A larger entry is sent alone.</summary>
    public int MaxAppendBytes { get; init; } = 128 << 10;

    /// <summary>The maximum number of in-flight append messages per member. Default 64.</summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>The maximum bytes of in-flight entries per member. Default 2 MiB.</summary>
    public int MaxInflightBytes { get; init; } = 2 << 20;

    /// <summary>The size of a snapshot chunk. Default 256 KiB. One chunk per member is in flight.</summary>
    public int SnapshotChunkBytes { get; init; } = 256 << 10;

    /// <summary>The largest snapshot that a receiver accepts. Default 256 MiB.</summary>
    public long MaxSnapshotBytes { get; init; } = 256L << 20;

    /// <summary>The maximum lag, in entries, at which a learner can be promoted. Default 256.</summary>
    public int PromoteLagEntries { get; init; } = 256;

    /// <summary>The number of entries between snapshots, and roughly the most that startup replays. Default 10,000.</summary>
    public int SnapshotEveryEntries { get; init; } = 10_000;

    /// <summary>The bytes of entries between snapshots. Default 8 MiB. The log holds twice this amount in memory.</summary>
    public int SnapshotEveryBytes { get; init; } = 8 << 20;

    /// <summary>The maximum number of pending local proposals. Further ones fail with <c>Overloaded</c>. Default 4096.</summary>
    public int MaxQueuedProposals { get; init; } = 4096;

    /// <summary>
    /// Bytes of commands that are written and flushed together. Default 2 MiB; at least 512 KiB, so that the largest command (10,000
    /// partitions) fits.
    /// </summary>
    public int MaxGroupBytes { get; init; } = 2 << 20;

    /// <summary>The maximum number of queued peer messages. Further ones are dropped, which Raft tolerates. Default 4096.</summary>
    public int MaxQueuedMessages { get; init; } = 4096;

    /// <summary>How long a proposal, read or membership change waits for a leader to complete it. Default 10 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a majority with a restarted voter waits for the other voters before it elects a leader (<see cref="RestartGate"/>). Default
    /// 20 s. Zero disables the wait.
    /// </summary>
    public TimeSpan RestartWait { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Options of the underlying log. Segments are small because only whole segments below a snapshot can be deleted. The tail cache is off
    /// because the entries are already in memory.
    /// </summary>
    public PartitionLogOptions Log { get; init; } =
        new()
        {
            SegmentBytes = 4 << 20,
            TailCacheBytes = 0,
            ReserveBytes = 256 << 10,
            FirstReserveBytes = 64 << 10,
            RecycleSegments = false,
        };

    /// <summary>The deliberate bugs to inject, for tests.</summary>
    internal RaftFaults Faults
    {
        get;
        init
        {
            GoQueue.Core.DeliberateBugSwitch.CheckMayPlant(value == RaftFaults.None);
            field = value;
        }
    }

    /// <summary>Returns true if the deliberate bug is enabled. Constant false outside test processes.</summary>
    internal bool Has(RaftFaults fault) => GoQueue.Core.DeliberateBugSwitch.IsOn && (Faults & fault) != 0;

    /// <summary>The duration of the leader lease: slightly less than the minimum election timeout, to allow for clock drift.</summary>
    internal TimeSpan LeaseDuration => ElectionTimeoutMin * 0.9;

    internal void Check()
    {
        Invariant.Check(
            HeartbeatInterval > TimeSpan.Zero && ElectionTimeoutMin >= HeartbeatInterval * 3,
            "an election timeout is three heartbeats or more"
        );
        Invariant.Check(ElectionTimeoutMax > ElectionTimeoutMin && LinkLossDelay > TimeSpan.Zero, "election timeouts are a range");
        Invariant.Check(
            MaxAppendBytes > 0 && MaxInflightAppends > 0 && MaxInflightBytes >= MaxAppendBytes,
            "the bounds of replication are positive"
        );
        Invariant.Check(
            SnapshotChunkBytes > 0 && MaxSnapshotBytes > SnapshotChunkBytes && PromoteLagEntries > 0,
            "the bounds of catching up are positive"
        );
        Invariant.Check(
            SnapshotEveryEntries > 0 && SnapshotEveryBytes > 0 && MaxQueuedProposals > 0 && MaxQueuedMessages > 0,
            "the bounds of the loop are positive"
        );
        Invariant.Check(
            MaxGroupBytes >= 512 << 10 && MaxGroupBytes + 4096 <= Log.SegmentBytes,
            "a group holds the largest command and fits a segment"
        );
        Invariant.Check(RequestTimeout > TimeSpan.Zero, "requests have time");
    }
}
