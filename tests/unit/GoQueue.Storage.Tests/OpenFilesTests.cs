using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Storage.Tests;

/// <summary>The same contract where every use of a file closes another one.</summary>
public sealed class CrowdedLogDirectoryTests : LogDirectoryContract
{
    private readonly TempFolder folder = new();

    protected override ILogDirectory Directory => field ??= new PhysicalLogDirectory(folder.Path, new OpenFiles(0));

    public override void Dispose()
    {
        folder.Dispose();
        base.Dispose();
    }
}

public sealed class OpenFilesTests : IDisposable
{
    private readonly TempFolder folder = new();
    private readonly OpenFiles files = new(1000);

    public void Dispose() => folder.Dispose();

    [Fact]
    [Trait("Speed", "Slow")]
    public void Logs_that_nobody_uses_keep_no_file_open_and_go_on_when_they_are_used()
    {
        PhysicalLogDirectory root = new(folder.Path, files);
        PartitionLogOptions options = new()
        {
            SegmentBytes = 4096,
            TailCacheBytes = 0,
            IndexIntervalBytes = 256,
            ReserveBytes = 4096,
        };
        PartitionLog[] logs =
        [
            .. Enumerable.Range(0, 20).Select(i => PartitionLog.Open(root.Subdirectory($"p{i}"), Batches.Log, options, Batches.Now)),
        ];
        for (int round = 1; round <= 6; round++)
        {
            foreach (PartitionLog log in logs)
            {
                log.AppendOne(valueBytes: 1500); // a new segment every other time
                log.FinishRoll();
                if (round % 2 == 0)
                {
                    log.Flush();
                }
            }

            files.CloseIdle(); // passes over what was used since the last time
            files.CloseIdle();
            Assert.Equal(0, files.Count);
            Assert.All(logs, log => log.CheckLength());
            Assert.Equal(0, files.Count);
            Assert.All(logs, log => Assert.Equal(round, log.ReadAll().Count));
        }

        foreach (PartitionLog log in logs)
        {
            Assert.Equal(new Offset(4), log.DeleteBelow(new Offset(4)));
            log.Close();
        }

        Assert.Equal(0, files.Count);
        using PartitionLog again = PartitionLog.Open(root.Subdirectory("p7"), Batches.Log, options, Batches.Now);
        Assert.True(again.Recovery.WasClean);
        Assert.Equal(2, again.ReadAll().Count);
    }

    [Fact]
    public void Beyond_the_bound_those_are_closed_that_were_not_used_for_longest()
    {
        OpenFiles few = new(8);
        PhysicalLogDirectory root = new(folder.Path, few);
        ILogFile[] all = [.. Enumerable.Range(0, 100).Select(i => root.Create($"f{i}"))];
        Assert.InRange(few.Count, 1, 8);
        for (int i = 0; i < all.Length; i++)
        {
            all[i].Write(0, [(byte)i]);
            all[0].Write(1, [(byte)i]);
            Assert.InRange(few.Count, 1, 9);
        }

        byte[] read = new byte[2];
        Assert.All(all.Skip(1).Index(), file => Assert.Equal((1, file.Index + 1), (file.Item.Read(0, read), read[0])));
        Assert.All(all, file => file.Dispose());
        Assert.Equal(0, few.Count);
    }

    /// <summary>The system may have no handle left though this process has few files open: others use them.</summary>
    [UnixFact("EMFILE")]
    public void Without_a_handle_files_are_closed_and_it_is_tried_again_and_then_it_is_as_if_the_disk_were_full()
    {
        const int TooManyOpenFiles = 24; // EMFILE
        int shortages = 0;
        files.OnShortage = () => shortages++;
        using ILogFile unused = new PhysicalLogDirectory(folder.Path, files).Create("unused");
        Assert.Equal("opened", files.Open("x", () => files.Count > 0 ? throw new IOException("test", TooManyOpenFiles) : "opened"));
        Assert.Equal(0, shortages);
        DiskFullException refused = Assert.ThrowsAny<DiskFullException>(() =>
            files.Open<string>("x", () => throw new IOException("test", TooManyOpenFiles))
        );
        Assert.True(ErrorCodes.IsRetriable(refused.Code));
        Assert.Contains("ulimit", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, shortages);
    }

    /// <summary>
    /// Writes that nobody flushed are flushed when their file is closed. The null device refuses that, and the log must hear of it, or it
    /// would count what is lost.
    /// </summary>
    [LinuxFact("a /dev/null that rejects fdatasync")]
    public void A_flush_that_fails_while_a_file_is_closed_is_told_to_the_next_writer()
    {
        using ILogFile file = new PhysicalLogDirectory("/dev", files).Open("null", writable: true);
        file.Write(0, [1]);
        files.CloseIdle();
        files.CloseIdle();
        Assert.Throws<FlushFailedException>(() => file.Write(1, [1]));
        Assert.Throws<FlushFailedException>(file.Flush);
    }
}
