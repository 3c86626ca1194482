using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.DeadLetters;

/// <summary>
/// Runs redrive plans and shows progress until all selected messages are processed. An interruption stops the running job.
/// </summary>
internal sealed class RedriveWatch(Session session, GoQueueClient client, RedrivesPlanRequest ask)
{
    private readonly string done = ask.Discard ? "discarded" : "redriven";
    private long before; // messages sent by completed plans
    private long sent;
    private Redrive? last; // each plan also covers the messages that earlier plans left

    public async Task<RedriveReport> RunAsync(Redrive plan)
    {
        try
        {
            await ProgressDisplay.RunAsync(
                session,
                done,
                null,
                quiet: false,
                () => Interlocked.Read(ref sent),
                async () =>
                {
                    await DoAsync(plan);
                    while (plan.Unread > 0 && (!ask.HasMax || sent < ask.Max)) // too many messages for one plan
                    {
                        RedrivesPlanRequest rest = ask.Clone();
                        if (ask.HasMax)
                        {
                            rest.Max = ask.Max - sent;
                        }

                        plan = await client.Redrives.PlanAsync(rest, session.Cancel);
                        await DoAsync(plan);
                    }
                }
            );
        }
        catch (Exception cut) when (cut is GoQueueException or OperationCanceledException or CommandFailure && sent > 0)
        {
            throw new CommandFailure(
                session.Interruption.Happened ? ExitCode.Interrupted : ExitCode.PartlyDone,
                $"stopped after {sent} messages were {done}: {cut.Message}",
                "run the command again for the remaining messages",
                cut
            );
        }

        if (last is { Failed: > 0 })
        {
            throw new CommandFailure(
                sent > 0 ? ExitCode.PartlyDone : ExitCode.Refused,
                $"{sent} {done}; {last.Error}",
                $"fix the cause and run the command again; `goqueue dlq jobs -o json` lists the failures of job {last.Id}"
            );
        }

        return new RedriveReport(sent, plan.Left, plan.TooOften) { Superseded = last?.Superseded ?? 0 };
    }

    private async Task DoAsync(Redrive plan)
    {
        if (plan.Letters == 0)
        {
            return;
        }

        Redrive end;
        try
        {
            await client.Redrives.StartAsync(plan.Id, session.Cancel);
            end = await client.Redrives.WaitAsync(plan.Id, RecordProgress, session.Cancel);
        }
        catch (OperationCanceledException) when (session.Cancel.IsCancellationRequested)
        {
            RecordProgress(await client.Redrives.CancelAsync(plan.Id, CancellationToken.None));
            throw;
        }

        before = sent;
        last = end;
        if (end is not ({ State: RedriveState.Done } or { State: RedriveState.Failed, Failed: > 0 }))
        {
            throw CommandFailure.Refused(
                end.HasError ? end.Error : $"another client stopped the redrive; its state is {end.State.ToString().ToLowerInvariant()}",
                "fix the cause and retry"
            );
        }
    }

    private void RecordProgress(Redrive now) => Interlocked.Exchange(ref sent, before + now.Sent);
}
