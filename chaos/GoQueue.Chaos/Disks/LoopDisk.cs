using GoQueue.Chaos.Machine;
using GoQueue.Harness;

namespace GoQueue.Chaos.Disks;

/// <summary>
/// A node's small ext4 file system on a loop device. The backing file acts as the physical disk: it holds the fsynced data, while other
/// writes may exist only in memory and can be discarded.
/// </summary>
internal sealed class LoopDisk : IAsyncDisposable
{
    private const string Ballast = "ballast";
    private const int BallastPieceBytes = 64 << 10;

    private readonly string file;

    private LoopDisk(string file, string folder, string device)
    {
        this.file = file;
        Folder = folder;
        Device = device;
    }

    /// <summary>Where it is mounted.</summary>
    public string Folder { get; }

    /// <summary>For example /dev/loop3.</summary>
    public string Device { get; }

    /// <summary>Major and minor number, as control groups name devices.</summary>
    public string Number { get; private set; } = string.Empty;

    public static async Task<LoopDisk> CreateAsync(string file, string folder, int mebibytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        Directory.CreateDirectory(folder);
        using (FileStream made = new(file, FileMode.Create, FileAccess.Write))
        {
            made.SetLength((long)mebibytes << 20);
        }

        await Tool.RunAsync("mkfs.ext4", "-q", "-F", "-m", "0", "-E", "lazy_itable_init=1,lazy_journal_init=1", file);
        string device = (await Tool.RunAsync("losetup", "--find", "--show", file)).Trim();
        LoopDisk disk = new(file, folder, device);
        try
        {
            disk.Number = (await Tool.RunAsync("stat", "-c", "%Hr:%Lr", device)).Trim();
            await disk.MountAsync();
            return disk;
        }
        catch
        {
            await disk.DisposeAsync();
            throw;
        }
    }

    /// <summary>Shuts the file system down. Unsynced data is lost, and all further I/O fails with EIO.</summary>
    public void ShutDown()
    {
        int error = NativeMethods.ShutDownFileSystem(Folder);
        if (error != 0)
        {
            throw new HarnessException($"cannot shut down the file system in {Folder}: error {error}");
        }
    }

    /// <summary>Remounts the file system from its backing file after <see cref="ShutDown"/>. No process may be using it.</summary>
    public async Task RemountAsync()
    {
        // A process that was killed may still be closing its files.
        await Wait.UntilAsync(
            $"{Folder} is unmounted",
            TimeSpan.FromSeconds(20),
            async () => (await Tool.TryAsync("umount", Folder)).IsOk,
            CancellationToken.None
        );
        await MountAsync();
    }

    /// <summary>Blocks all writes until <see cref="ThawAsync"/>.</summary>
    public Task FreezeAsync() => Tool.RunAsync("fsfreeze", "--freeze", Folder);

    /// <summary>Does nothing if the file system is not frozen.</summary>
    public Task ThawAsync() => Tool.TryAsync("fsfreeze", "--unfreeze", Folder);

    /// <summary>The kernel refuses to freeze a file system twice.</summary>
    public async Task<bool> IsFrozenAsync() => !(await Tool.TryAsync("fsfreeze", "--freeze", Folder)).IsOk;

    /// <summary>Fills all free disk space.</summary>
    public void Fill()
    {
        byte[] zeros = new byte[BallastPieceBytes];
        try
        {
            using FileStream ballast = new(Path.Combine(Folder, Ballast), FileMode.Append, FileAccess.Write, FileShare.None, 1);
            while (true)
            {
                ballast.Write(zeros);
            }
        }
        catch (IOException)
        {
            // Full.
        }
    }

    /// <summary>Returns whether writing a probe file fails.</summary>
    public bool IsFull()
    {
        string probe = Path.Combine(Folder, "probe");
        try
        {
            File.WriteAllBytes(probe, new byte[BallastPieceBytes]);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
        finally
        {
            File.Delete(probe);
        }
    }

    /// <summary>Frees the space that <see cref="Fill"/> used.</summary>
    public void Free() => File.Delete(Path.Combine(Folder, Ballast));

    public async ValueTask DisposeAsync()
    {
        if (!(await Tool.TryAsync("umount", Folder)).IsOk)
        {
            await Tool.TryAsync("umount", "-l", Folder);
        }

        await Tool.TryAsync("losetup", "--detach", Device);
        File.Delete(file);
    }

    private Task MountAsync() => Tool.RunAsync("mount", "-t", "ext4", "-o", "noatime", Device, Folder);
}
