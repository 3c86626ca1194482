using System.Globalization;
using GoQueue.Harness;

namespace GoQueue.Chaos.Machine;

/// <summary>
/// A cgroup that limits one node's CPU, memory and disk bandwidth. Supports cgroup v2 (unified) and v1 (one hierarchy per controller).
/// </summary>
internal sealed class ControlGroup
{
    private const string Root = "/sys/fs/cgroup";
    private const int PeriodMicroseconds = 100_000;
    private static readonly string[] OldControllers = ["cpu", "memory", "blkio"];

    private readonly string name;

    private ControlGroup(string name) => this.name = name;

    private static bool IsUnified => File.Exists($"{Root}/cgroup.controllers");

    /// <summary>Returns why cgroups are unavailable, or null if they are available.</summary>
    public static string? Obstacle()
    {
        if (!NativeMethods.IsRoot)
        {
            return "needs root";
        }

        if (IsUnified)
        {
            string[] there = File.ReadAllText($"{Root}/cgroup.controllers")
                .Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
            string[] missing = [.. new[] { "cpu", "memory", "io" }.Except(there)];
            return missing.Length == 0 ? null : $"the kernel offers no control group controller {string.Join(", ", missing)}";
        }

        string[] absent = [.. OldControllers.Where(controller => !File.Exists($"{Root}/{controller}/cgroup.procs"))];
        return absent.Length == 0 ? null : $"no control group controller {string.Join(", ", absent)} is mounted";
    }

    public static ControlGroup Create(string name)
    {
        ControlGroup group = new(name);
        if (IsUnified)
        {
            File.WriteAllText($"{Root}/cgroup.subtree_control", "+cpu +memory +io");
            Directory.CreateDirectory($"{Root}/{name}");
        }
        else
        {
            foreach (string controller in OldControllers)
            {
                Directory.CreateDirectory($"{Root}/{controller}/{name}");
            }
        }

        return group;
    }

    /// <summary>Folders of all groups of that name.</summary>
    public static IEnumerable<string> Folders(string name) =>
        (IsUnified ? [$"{Root}/{name}"] : OldControllers.Select(controller => $"{Root}/{controller}/{name}")).Where(Directory.Exists);

    /// <summary>Names of all groups that are there.</summary>
    public static IEnumerable<string> Names() =>
        (IsUnified ? [Root] : OldControllers.Select(controller => $"{Root}/{controller}"))
            .Where(Directory.Exists)
            .SelectMany(Directory.GetDirectories)
            .Select(folder => Path.GetFileName(folder)!)
            .Distinct();

    /// <summary>Returns the command prefix that runs a program in this cgroup.</summary>
    public IReadOnlyList<string> Into() =>
        ["sh", "-c", string.Join("; ", Folders(name).Select(folder => $"echo $$ > {folder}/cgroup.procs")) + "; exec \"$@\"", "sh"];

    /// <summary>Limits the cgroup to a fraction of one CPU; null removes the limit.</summary>
    public void LimitCpu(double? share)
    {
        string quota =
            share is { } part ? Text((long)(part * PeriodMicroseconds))
            : IsUnified ? "max"
            : "-1";
        if (IsUnified)
        {
            Write("cpu", "cpu.max", $"{quota} {PeriodMicroseconds}");
        }
        else
        {
            Write("cpu", "cpu.cfs_quota_us", quota);
        }
    }

    /// <summary>Returns how often the cgroup has been CPU-throttled.</summary>
    public long TimesThrottled() => Statistic("cpu", "cpu.stat", "nr_throttled");

    /// <summary>Bytes it holds now, the page cache of its files included.</summary>
    public long MemoryBytes() =>
        long.Parse(Read("memory", IsUnified ? "memory.current" : "memory.usage_in_bytes"), CultureInfo.InvariantCulture);

    /// <summary>Bytes that are not page cache.</summary>
    public long OwnMemoryBytes() => Statistic("memory", "memory.stat", IsUnified ? "anon" : "total_rss");

    /// <summary>
    /// Sets the memory limit; null removes it. Above the limit, v2 throttles the cgroup, and v1 reclaims its page cache and then invokes
    /// the OOM killer.
    /// </summary>
    /// <returns>False if usage cannot be reduced to the limit.</returns>
    public bool TryLimitMemory(long? bytes)
    {
        try
        {
            Write(
                "memory",
                IsUnified ? "memory.high" : "memory.limit_in_bytes",
                bytes is { } most ? Text(most)
                    : IsUnified ? "max"
                    : "-1"
            );
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Returns how often the cgroup has hit its memory limit.</summary>
    public long TimesShortOfMemory() =>
        IsUnified
            ? Statistic("memory", "memory.events", "high")
            : long.Parse(Read("memory", "memory.failcnt"), CultureInfo.InvariantCulture);

    /// <summary>Returns the number of OOM kills.</summary>
    public long OomKills() => Statistic("memory", IsUnified ? "memory.events" : "memory.oom_control", "oom_kill");

    /// <summary>Limits the read and write bandwidth of a block device, given as <c>major:minor</c>; null removes the limit.</summary>
    public void LimitDisk(string device, long? bytesPerSecond)
    {
        if (IsUnified)
        {
            string most = bytesPerSecond is { } bound ? Text(bound) : "max";
            Write("io", "io.max", $"{device} wbps={most} rbps={most}");
        }
        else
        {
            string most = Text(bytesPerSecond ?? 0); // 0: none
            Write("blkio", "blkio.throttle.write_bps_device", $"{device} {most}");
            Write("blkio", "blkio.throttle.read_bps_device", $"{device} {most}");
        }
    }

    /// <summary>The processes in it.</summary>
    public static IEnumerable<int> Processes(string folder) =>
        File.ReadAllLines(Path.Combine(folder, "cgroup.procs"))
            .Where(line => line.Length > 0)
            .Select(line => int.Parse(line, CultureInfo.InvariantCulture));

    /// <summary>Removes the cgroup. Its processes must have exited.</summary>
    public async Task RemoveAsync()
    {
        foreach (string folder in Folders(name).ToList())
        {
            // An exited process may stay in the cgroup briefly.
            await Wait.UntilAsync(
                $"{folder} is removed",
                TimeSpan.FromSeconds(5),
                () => Task.FromResult(TryRemove(folder)),
                CancellationToken.None
            );
        }
    }

    public static bool TryRemove(string folder)
    {
        try
        {
            Directory.Delete(folder);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return !Directory.Exists(folder);
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private long Statistic(string controller, string file, string key) =>
        Read(controller, file)
            .Split('\n')
            .Select(line => line.Split(' '))
            .Where(words => words[0] == key)
            .Select(words => long.Parse(words[1], CultureInfo.InvariantCulture))
            .FirstOrDefault();

    private string Read(string controller, string file) => File.ReadAllText(PathOf(controller, file));

    private void Write(string controller, string file, string value) => File.WriteAllText(PathOf(controller, file), value);

    private string PathOf(string controller, string file) => IsUnified ? $"{Root}/{name}/{file}" : $"{Root}/{controller}/{name}/{file}";
}
