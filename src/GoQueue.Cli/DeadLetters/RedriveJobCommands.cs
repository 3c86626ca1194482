using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.DeadLetters;

/// <summary><c>goqueue dlq jobs</c>, <c>start</c>, <c>pause</c> and <c>cancel</c>: redrives that run in the cluster.</summary>
internal static class RedriveJobCommands
{
    public static void AddTo(CommandTree tree, Command group)
    {
        tree.Add(group, new Command("jobs", "List planned, running and finished redrives."), CommandText.None, session =>
            session.WithClientAsync(async client =>
            {
                session.Results.Write(RedriveResult.OfMany(await client.Redrives.ListAsync(session.Cancel)));
                return ExitCode.Ok;
            })
        );
        Add(
            tree,
            group,
            "start",
            "Start a redrive planned with `goqueue dlq redrive --dry-run`, or resume a paused or failed one.",
            "The command fails if the set of matching dead letters has changed since the plan was created.",
            static (redrives, id, cancel) => redrives.StartAsync(id, cancel)
        );
        Add(
            tree,
            group,
            "pause",
            "Pause a redrive until it is started again.",
            "Messages that are already in flight are still redriven.",
            static (redrives, id, cancel) => redrives.PauseAsync(id, cancel)
        );
        Add(
            tree,
            group,
            "cancel",
            "Cancel a redrive permanently.",
            "Messages that were already redriven are not affected. The rest remain in the dead-letter topic.",
            static (redrives, id, cancel) => redrives.CancelAsync(id, cancel)
        );
    }

    private static void Add(
        CommandTree tree,
        Command group,
        string name,
        string description,
        string remark,
        Func<GoQueueRedrives, long, CancellationToken, Task<Redrive>> change
    )
    {
        Argument<long> id = new("id") { Description = "Redrive ID, as shown by `goqueue dlq jobs`." };
        tree.Add(group, new Command(name, description) { id }, new CommandText(remark), session => session.WithClientAsync(async client =>
            {
                session.Results.Write(RedriveResult.OfOne(await change(client.Redrives, session.Get(id), session.Cancel)));
                return ExitCode.Ok;
            }));
    }
}
