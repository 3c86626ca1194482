namespace GoQueue.Harness.Clusters;

/// <summary>Tracks child processes so that they are killed when this process exits, crashes or is killed.</summary>
internal static class Orphans
{
    private static readonly HashSet<int> Running = [];
    private static readonly Lock Gate = new();
    private static Reaper? reaper;

    public static void Add(int process)
    {
        lock (Gate)
        {
            Running.Add(process);
            reaper ??= OperatingSystem.IsWindows() ? null : new Reaper();
            reaper?.Watch(Running);
        }
    }

    public static void Remove(int process)
    {
        lock (Gate)
        {
            Running.Remove(process);
            reaper?.Watch(Running);
        }
    }

    /// <summary>SIGKILL to all that is left.</summary>
    public static void KillAll()
    {
        lock (Gate)
        {
            foreach (int process in Running)
            {
                try
                {
                    Signals.Send(process, Signals.Kill);
                }
                catch (HarnessException)
                {
                    // It ended by itself.
                }
            }

            Running.Clear();
            reaper?.Watch(Running);
        }
    }
}
