using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;
using Xunit.Sdk;

namespace GoQueue.Storage.Tests.Journal;

/// <summary>
/// Injects a fault at every disk operation of a workload that mixes journaled and direct writes with rolls, retention, truncation,
/// replacement and reopening. Every acknowledged batch must survive, and no removed batch may return.
/// </summary>
public sealed class JournalCrashTests
{
    private const int Rounds = 32;

    [Theory]
    [InlineData(CrashMode.KeepAll, 1)]
    [InlineData(CrashMode.DropUnflushed, 2)]
    [InlineData(CrashMode.Tear, 3)]
    [InlineData(CrashMode.Tear, 4)]
    [Trait("Speed", "Slow")]
    public void A_crash_at_any_operation_loses_nothing(CrashMode mode, int seed) => CrashEverywhere(mode, seed, JournalBugs.None);

    [Theory]
    [InlineData(nameof(JournalBugs.AckBeforeFrameFlush))]
    [InlineData(nameof(JournalBugs.ReuseBeforeSegmentFlush))]
    [InlineData(nameof(JournalBugs.ReplayAfterTruncation))]
    public void The_crash_test_detects_a_planted_bug(string bug) =>
        Assert.ThrowsAny<XunitException>(() => CrashEverywhere(CrashMode.DropUnflushed, 2, Enum.Parse<JournalBugs>(bug)));

    [Theory]
    [InlineData(CrashMode.KeepAll)]
    [InlineData(CrashMode.Tear)]
    [Trait("Speed", "Slow")]
    public void A_second_crash_at_any_operation_of_the_replay_loses_nothing(CrashMode mode)
    {
        bool hasCrashed = true;
        for (int at = 1; hasCrashed; at++)
        {
            JournalNode node = new(at);
            Work(node, seed: 5);
            node.Disk.Crash(CrashMode.Tear);
            node.Disk.CrashAtOperation = node.Disk.Operations + at;
            hasCrashed = Throws<VirtualCrashException>(() => node.Start(opened: 2));
            RecoverAndContinue(node, mode);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Slow")]
    public void A_failure_of_any_flush_or_write_loses_nothing(bool isFlush)
    {
        bool wasReached = true;
        for (int at = 1; wasReached; at++)
        {
            JournalNode node = new(at);
            node.Disk.FailFlush = isFlush ? at : null;
            node.Disk.FailWrite = isFlush ? null : at;
            _ = Throws<IOException>(() => Work(node, seed: 6));
            wasReached = (isFlush ? node.Disk.Flushes : node.Disk.Writes) >= at;
            node.Disk.FailFlush = node.Disk.FailWrite = null;
            RecoverAndContinue(node, CrashMode.KeepAll);
        }
    }

    private static void CrashEverywhere(CrashMode mode, int seed, JournalBugs bugs)
    {
        bool hasCrashed = true;
        for (int at = 1; hasCrashed; at++)
        {
            JournalNode node = new(at, bugs);
            node.Disk.CrashAtOperation = at;
            hasCrashed = Throws<VirtualCrashException>(() =>
            {
                Work(node, seed);
                node.Close();
            });
            Assert.True(hasCrashed || node.Frames > 16, "the workload writes more frames than the journal holds");
            RecoverAndContinue(node, mode);
        }
    }

    private static void RecoverAndContinue(JournalNode node, CrashMode mode)
    {
        node.Restart(mode);
        node.Verify();
        node.Publish(0, 1);
        node.Restart();
        node.Verify();
    }

    private static void Work(JournalNode node, int seed)
    {
        Random random = new(seed);
        node.Start();
        node.Publish(2); // This log stays idle, so its entry occupies the oldest file.
        for (int round = 0; round < Rounds; round++)
        {
            for (int appends = random.Next(1, 4); appends > 0; appends--)
            {
                node.Append(random.Next(2), random.Next(10) == 0 ? 2000 : random.Next(900));
            }

            node.Commit();
            node.FlushDue();
            Maintain(node, round);
        }

        node.Publish(0, 1, 2);
    }

    private static void Maintain(JournalNode node, int round)
    {
        int log = round % 2;
        switch (round)
        {
            case 4 or 21:
                node.Truncate(log, removed: 3);
                break;
            case 9:
                node.Replace(log);
                break;
            case 17:
                node.Logs[log].Dispose();
                node.Open(log);
                node.Verify();
                break;
            case 26:
                node.Logs[log].DeleteBelow(node.Logs[log].EndOffset);
                break;
            case 29:
                Array.ForEach(node.Logs, static one => one.Flush());
                node.Journal.Tick();
                break;
        }
    }

    private static bool Throws<T>(Action work)
        where T : Exception
    {
        try
        {
            work();
            return false;
        }
        catch (T)
        {
            return true;
        }
    }
}
