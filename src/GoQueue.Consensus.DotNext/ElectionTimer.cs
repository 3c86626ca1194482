using System.Reflection;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Changes the two waits that precede a DotNext election. DotNext has no API for either, so this class uses private members. They affect
/// only when an election starts, never which member may win it. <c>EarlyElectionTests</c> fail if a DotNext upgrade changes the members.
/// </summary>
internal sealed class ElectionTimer
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
    private const int ExpiredMillis = 1;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);

    private readonly RaftCluster cluster;
    private readonly FieldInfo lastLeaderContact = Field("lastUpdated");
    private readonly FieldInfo timeoutMillis = Field("electionTimeout");
    private readonly FieldInfo timeoutRange = Field("electionTimeoutProvider");
    private readonly FieldInfo state = Field("state");
    private readonly SemaphoreSlim changing = new(1, 1); // guards timeoutMillis

    public ElectionTimer(RaftCluster cluster)
    {
        this.cluster = cluster;
        ((DotNextLogAdapter)cluster.AuditTrail).OnVote += EndExpiry;
    }

    /// <summary>False for a candidate and for a leader.</summary>
    public bool IsFollower => IsExpired is not null || cluster.Standby;

    /// <summary>Whether a follower is requesting pre-votes. Null in any other state: only DotNext's follower state has the property.</summary>
    private bool? IsExpired =>
        state.GetValue(cluster) is { } current ? (bool?)current.GetType().GetProperty("IsExpired", Private)?.GetValue(current) : null;

    /// <summary>Makes this member reject pre-votes and votes for one election timeout, as a message from a leader does.</summary>
    public void RecordLeaderContact() => lastLeaderContact.SetValue(cluster, new Timestamp());

    /// <summary>Lets this member grant pre-votes and votes immediately, until the next message from a leader.</summary>
    public void ForgetLeaderContact() => lastLeaderContact.SetValue(cluster, default(Timestamp));

    /// <summary>Makes a follower request pre-votes now. Has no effect on a candidate, a leader or a member in standby.</summary>
    public async Task ExpireAsync(CancellationToken cancellationToken)
    {
        // A follower reads the timeout when it starts its timer, and leaving standby starts a new timer.
        if (IsExpired is not false || !await cluster.EnableStandbyModeAsync(cancellationToken))
        {
            return;
        }

        await changing.WaitAsync(cancellationToken);
        object? normal = timeoutMillis.GetValue(cluster);
        timeoutMillis.SetValue(cluster, ExpiredMillis);
        try
        {
            await cluster.RevertToNormalModeAsync(cancellationToken);
        }
        finally
        {
            timeoutMillis.SetValue(cluster, normal);
            changing.Release();
        }
    }

    /// <summary>Applies the adaptive timeouts until cancelled.</summary>
    public async Task FollowAsync(ElectionTimeouts timeouts, TimeProvider time, CancellationToken cancellationToken)
    {
        using PeriodicTimer ticks = new(Tick, time);
        bool hasGrown = false;
        try
        {
            while (await ticks.WaitForNextTickAsync(cancellationToken))
            {
                timeouts.Advance(cluster.AuditTrail.Term, time.GetElapsedTime(0));
                hasGrown |= timeouts.Factor > 1;
                if (!hasGrown)
                {
                    continue;
                }

                await ApplyAsync(timeouts, cancellationToken);

                // A running timer keeps the timeout with which it started, although that may have shrunk since.
                if (
                    cluster.Leader is { IsRemote: true }
                    && lastLeaderContact.GetValue(cluster) is Timestamp { IsEmpty: false } contact
                    && contact.Elapsed > timeouts.Max
                )
                {
                    await ExpireAsync(cancellationToken);
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Closing.
        }
    }

    /// <summary>
    /// Called before a vote. A candidate collects votes for one election timeout, and can start before <see cref="ExpireAsync"/> has
    /// restored that timeout.
    /// </summary>
    private void EndExpiry()
    {
        if ((int)timeoutMillis.GetValue(cluster)! == ExpiredMillis)
        {
            timeoutMillis.SetValue(cluster, ((ElectionTimeout)timeoutRange.GetValue(cluster)!).UpperValue);
        }
    }

    /// <summary>The lower end of the range stays, because DotNext reads both ends without a lock and derives its heartbeats from it.</summary>
    private async Task ApplyAsync(ElectionTimeouts timeouts, CancellationToken cancellationToken)
    {
        await changing.WaitAsync(cancellationToken);
        (TimeSpan lower, TimeSpan upper) = (DotNextSetup.LowerTimeout(timeouts), timeouts.Max);
        timeoutRange.SetValue(cluster, (ElectionTimeout)timeoutRange.GetValue(cluster)! with { UpperValue = (int)upper.TotalMilliseconds });
        if (cluster.ElectionTimeout < lower || cluster.ElectionTimeout > upper)
        {
            timeoutMillis.SetValue(cluster, (int)timeouts.Draw(lower, upper).TotalMilliseconds);
        }

        changing.Release();
    }

    private static FieldInfo Field(string name) =>
        typeof(RaftCluster<RaftClusterMember>).GetField(name, Private) ?? throw new MissingFieldException(nameof(RaftCluster), name);
}
