using System.Diagnostics;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>
/// An exclusive group member that reads its partitions in order and commits. It occasionally leaves and rejoins, with or without
/// committing. It also sometimes stalls beyond its session timeout and then continues as a zombie, starting with its pending commit.
/// </summary>
internal sealed class Member(RecordingMemberClient client, TimeSpan session, Random random)
{
    private const int MaxMessages = 200;
    private const int OneInLeaves = 25;
    private const int OneInFails = 25;
    private const int OneInOversleeps = 60;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, long> uncommitted = [];
    private MemberAssignmentState? assignment;
    private long lastHeartbeat;
    private bool mustResume;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (assignment is null)
            {
                uncommitted.Clear();
                mustResume = false;
                assignment = await client.JoinAsync();
                lastHeartbeat = Stopwatch.GetTimestamp();
            }
            else
            {
                await WorkAsync(assignment, stop);
            }

            await PauseAsync(Between, stop);
        }

        if (assignment is not null)
        {
            await client.LeaveAsync(assignment);
        }
    }

    private async Task WorkAsync(MemberAssignmentState known, CancellationToken stop)
    {
        if (Stopwatch.GetElapsedTime(lastHeartbeat) > known.HeartbeatInterval)
        {
            lastHeartbeat = Stopwatch.GetTimestamp();
            if ((assignment = await BeatAsync(known)) is null)
            {
                return;
            }

            known = assignment;
        }

        if (known.Owned.Count == 0)
        {
            return;
        }

        if (await client.PollAsync(known, MaxMessages, Wait, mustResume) is not { } read)
        {
            // Otherwise the next commit would skip messages that never arrived.
            mustResume = random.Next(2) == 0;
            if (!mustResume)
            {
                await client.LeaveAsync(known);
                assignment = null;
            }

            return;
        }

        mustResume = false;
        if (read.Keys.Any(partition => !known.Owned.Contains(partition)))
        {
            // The polled node learned of the assignment first. A commit before the member records that assignment would look like a former
            // owner's.
            lastHeartbeat = Stopwatch.GetTimestamp();
            if ((assignment = await BeatAsync(known)) is null)
            {
                return;
            }

            known = assignment;
            mustResume = !read.Keys.All(known.Owned.Contains);
        }

        foreach ((int partition, long next) in read.Where(one => known.Owned.Contains(one.Key)))
        {
            uncommitted[partition] = next;
        }

        if (random.Next(OneInOversleeps) == 0)
        {
            await PauseAsync(session + Grace, stop);
        }

        if (read.Count > 0 && random.Next(OneInFails) == 0)
        {
            await client.LeaveAsync(known); // simulated processing failure: the next owner must receive the messages again
            assignment = null;
        }
        else if (!await CommitAsync(known, [.. uncommitted.Keys]))
        {
            assignment = null; // the new owners reread the uncommitted messages
        }
        else if (random.Next(OneInLeaves) == 0)
        {
            await client.LeaveAsync(known);
            assignment = null;
        }
    }

    /// <summary>Sends a heartbeat, and commits revoked partitions before releasing them.</summary>
    private async Task<MemberAssignmentState?> BeatAsync(MemberAssignmentState known)
    {
        MemberAssignmentState? now = await client.HeartbeatAsync(known);
        if (now is { Revoked.Count: > 0 })
        {
            await CommitAsync(now, [.. now.Revoked]);
            now = await client.HeartbeatAsync(now);
        }

        foreach (int partition in uncommitted.Keys.Where(partition => now?.Owned.Contains(partition) != true).ToArray())
        {
            uncommitted.Remove(partition); // the next owner has moved past this offset
        }

        return now;
    }

    private async Task<bool> CommitAsync(MemberAssignmentState known, int[] partitions)
    {
        foreach (int partition in partitions)
        {
            if (uncommitted.TryGetValue(partition, out long next))
            {
                if (!await client.CommitAsync(known, partition, next))
                {
                    return false;
                }

                uncommitted.Remove(partition);
            }
        }

        return true;
    }

    private static async Task PauseAsync(TimeSpan time, CancellationToken stop) =>
        await Task.Delay(time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
