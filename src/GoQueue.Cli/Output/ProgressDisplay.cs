using System.Diagnostics;
using System.Globalization;
using GoQueue.Cli.Hosting;
using Spectre.Console;

namespace GoQueue.Cli.Output;

/// <summary>Shows the progress of long-running work on standard error, if that is a terminal.</summary>
internal static class ProgressDisplay
{
    private static readonly TimeSpan DisplayDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs the work, with a bar (or, without a total, a count) beside it.</summary>
    /// <param name="session">The session whose standard error shows the progress.</param>
    /// <param name="what">What is counted.</param>
    /// <param name="total">The expected count; null if unknown.</param>
    /// <param name="quiet">Suppresses the display, for when the user types into the same terminal.</param>
    /// <param name="done">Returns the count so far. Called from another thread.</param>
    /// <param name="work">The work.</param>
    public static async Task RunAsync(Session session, string what, long? total, bool quiet, Func<long> done, Func<Task> work)
    {
        // Use the thread pool, because synchronous work would otherwise block the display.
        Task working = Task.Run(work);
        if (quiet || !session.Streams.ErrorIsTerminal || await Task.WhenAny(working, Task.Delay(DisplayDelay)) == working)
        {
            await working;
            return;
        }

        IAnsiConsole console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                ColorSystem = session.UseColor ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
                Interactive = InteractionSupport.Yes,
                Out = new AnsiConsoleOutput(session.Streams.UnfilteredError),
            }
        );
        await console
            .Progress()
            .AutoClear(true)
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new ElapsedTimeColumn())
            .StartAsync(async context =>
            {
                ProgressTask bar = context.AddTask(what, autoStart: true, maxValue: total ?? 1);
                bar.IsIndeterminate = total is null;
                long start = Stopwatch.GetTimestamp();
                long before = done();
                while (!working.IsCompleted)
                {
                    long now = done();
                    double rate = (now - before) / Math.Max(0.001, Stopwatch.GetElapsedTime(start).TotalSeconds);
                    bar.Description = string.Create(CultureInfo.InvariantCulture, $"{now:N0} {what}, {rate:N0}/s");
                    bar.Value = total is null ? 0 : now;
                    await Task.WhenAny(working, Task.Delay(Refresh));
                }
            });
        await working;
    }
}
