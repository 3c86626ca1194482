using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Tests;

public sealed class EmptyLogsTests
{
    private const string Unfinished = ".unfinished";

    private static readonly UnixMillis Now = new(1_700_000_000_000);
    private static readonly (string Name, LogIdentity Identity)[] Wanted =
    [
        .. Enumerable.Range(0, 20).Select(static i => ($"log-{i}", new LogIdentity(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"), i))),
    ];

    [Fact]
    public void Many_new_logs_wait_for_two_flushes_and_are_opened_without_any()
    {
        VirtualDisk disk = new();
        EmptyLogs.Make(disk.Root, Wanted, Unfinished);
        Assert.Equal(2, disk.Flushes);

        foreach ((string name, LogIdentity identity) in Wanted)
        {
            using PartitionLog log = PartitionLog.Open(disk.Root.Subdirectory(name), identity, new PartitionLogOptions(), Now);
            Assert.Equal((Offset.Zero, Offset.Zero, true), (log.StartOffset, log.EndOffset, log.Recovery.WasClean));
        }

        Assert.Equal(2, disk.Flushes);
    }

    /// <summary>Goal: a log that has its name is whole. Method: the power goes at every operation, in three manners.</summary>
    [Theory]
    [InlineData(CrashMode.KeepAll)]
    [InlineData(CrashMode.DropUnflushed)]
    [InlineData(CrashMode.Tear)]
    public void New_logs_are_whole_or_not_there_after_power_loss_at_every_operation(CrashMode mode)
    {
        bool isOver = false;
        for (int cut = 1; !isOver; cut++)
        {
            VirtualDisk disk = new(cut) { CrashAtOperation = cut };
            try
            {
                EmptyLogs.Make(disk.Root, Wanted, Unfinished);
                isOver = true;
            }
            catch (VirtualCrashException)
            {
                // the point of it
            }

            disk.Crash(mode);
            foreach ((string name, LogIdentity identity) in Wanted)
            {
                Assert.True(!isOver || disk.Root.Exists(name));
                if (disk.Root.Exists(name))
                {
                    using PartitionLog log = PartitionLog.Open(disk.Root.Subdirectory(name), identity, new PartitionLogOptions(), Now);
                    Assert.True(log.Recovery.WasClean);
                    Assert.Empty(log.CorruptRanges);
                    log.AppendOne();
                    log.Flush();
                }
            }
        }
    }
}
