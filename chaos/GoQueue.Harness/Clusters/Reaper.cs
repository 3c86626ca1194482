using System.Diagnostics;

namespace GoQueue.Harness.Clusters;

/// <summary>
/// A shell that kills the listed processes at the end of its input. The system closes that input even if this process crashes or is killed.
/// Unix only; one caller at a time.
/// </summary>
internal sealed class Reaper : IDisposable
{
    private const string Script = "trap '' HUP INT TERM; ids=; while read -r line; do ids=$line; done; kill -KILL $ids";

    private readonly Process shell = Process.Start(
        new ProcessStartInfo("/bin/sh", ["-c", Script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        }
    )!;

    /// <summary>Replaces the list.</summary>
    public void Watch(IEnumerable<int> processes) => shell.StandardInput.WriteLine(string.Join(' ', processes));

    public void Dispose()
    {
        shell.StandardInput.Close();
        shell.WaitForExit();
        shell.Dispose();
    }
}
