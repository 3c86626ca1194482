using System.Diagnostics;
using GoQueue.Harness.Clusters;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Running;

public sealed class ReaperTests
{
    [UnixFact("signals")]
    public async Task The_end_of_the_owner_kills_only_the_processes_that_are_still_listed()
    {
        ProcessStartInfo start = new("cat") { RedirectStandardInput = true, UseShellExecute = false };
        using Process listed = Process.Start(start)!;
        using Process removed = Process.Start(start)!;
        using (Reaper reaper = new())
        {
            reaper.Watch([listed.Id, removed.Id]);
            reaper.Watch([listed.Id]);
        }

        removed.StandardInput.Close();
        await Eventually.TrueAsync(() => listed.HasExited && removed.HasExited, "both processes exit");
        Assert.Equal((128 + 9, 0), (listed.ExitCode, removed.ExitCode));
    }
}
