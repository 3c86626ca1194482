using System.Buffers.Binary;
using System.Runtime;
using System.Text;

namespace GoQueue.Startup;

// Caches the list of methods that a program needs at startup. On the next start, the runtime prepares them on another CPU (multicore JIT).
// The cache is optional: if it is missing, corrupt or read-only, the program only starts more slowly.
//
// The runtime overwrites its profile in place and has no checksum, so concurrent processes could corrupt a shared file. It therefore gets
// a private copy, in a directory that exists only during Start and Save. The cached file is the runtime's
// profile followed by its hash. The runtime ignores the methods of assemblies that have changed.
internal sealed class StartupProfile
{
    private const string CopyName = "profile";

    private readonly string path;
    private readonly string privateDirectory;

    private StartupProfile(string path)
    {
        this.path = path;
        privateDirectory = path + "." + Path.GetRandomFileName();
    }

    private string CopyPath => Path.Combine(privateDirectory, CopyName);

    // Replays the named profile and starts recording. Call it once per process. Returns null if no profile can be used.
    public static StartupProfile? Start(string name)
    {
        if (Environment.ProcessorCount < 2 || FindCacheDirectory() is not { } cache)
        {
            return null;
        }

        string installation = Convert.ToString(Hash(Encoding.UTF8.GetBytes(AppContext.BaseDirectory)), 16);
        StartupProfile profile = new(Path.Combine(cache, "goqueue", name + "-" + installation + ".jit"));
        TryFileOperation(profile.CopyFromCache);
        ProfileOptimization.SetProfileRoot(profile.privateDirectory);
        ProfileOptimization.StartProfile(CopyName);
        TryFileOperation(profile.DeleteCopy);
        return profile;
    }

    // Stops recording and replaces the cached profile atomically.
    public void Save()
    {
        TryFileOperation(() => Directory.CreateDirectory(privateDirectory));
        ProfileOptimization.StartProfile(null);
        TryFileOperation(MoveToCache);
        TryFileOperation(DeleteCopy);
    }

    private static string? FindCacheDirectory()
    {
        if (Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { } configured && Path.IsPathRooted(configured))
        {
            return configured;
        }

        // The path is empty if the home directory does not exist.
        string home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return Path.IsPathRooted(home) ? Path.Combine(home, ".cache") : null;
    }

    private void CopyFromCache()
    {
        ReadOnlySpan<byte> cached = File.Exists(path) ? File.ReadAllBytes(path) : [];
        int length = cached.Length - sizeof(uint);
        if (length > 0 && Hash(cached[..length]) == BinaryPrimitives.ReadUInt32LittleEndian(cached[length..]))
        {
            Directory.CreateDirectory(privateDirectory);
            File.WriteAllBytes(CopyPath, cached[..length]);
        }
    }

    private void MoveToCache()
    {
        if (File.Exists(CopyPath))
        {
            byte[] checksum = new byte[sizeof(uint)];
            BinaryPrimitives.WriteUInt32LittleEndian(checksum, Hash(File.ReadAllBytes(CopyPath)));
            File.AppendAllBytes(CopyPath, checksum);
            File.Move(CopyPath, path, overwrite: true);
        }
    }

    private void DeleteCopy()
    {
        if (Directory.Exists(privateDirectory))
        {
            File.Delete(CopyPath);
            Directory.Delete(privateDirectory);
        }
    }

    // FNV-1a. Crc32C would first have to build its tables and compile its vector code.
    private static uint Hash(ReadOnlySpan<byte> bytes)
    {
        uint hash = 2166136261;
        foreach (byte value in bytes)
        {
            hash = (hash ^ value) * 16777619;
        }

        return hash;
    }

    private static void TryFileOperation(Action operation)
    {
        try
        {
            operation();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The program works without the cache.
        }
    }
}
