using System.CommandLine;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Plans;

/// <summary><c>--dry-run</c> and <c>--plan</c>: every command has them whose act can be shown before it is done.</summary>
internal sealed class PlanOptions
{
    private readonly Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show the planned changes and the plan ID without applying them.");
    private readonly Option<string?> plan = OptionOf.Text(
        "--plan", "Apply the plan with this ID. Fails if the changes would now differ from the plan.", "ID");

    /// <summary>Adds both to a command.</summary>
    public static PlanOptions Of(Command command)
    {
        PlanOptions options = new();
        command.Options.Add(options.dryRun);
        command.Options.Add(options.plan);
        return options;
    }

    /// <summary>The request as the options say.</summary>
    public T Ask<T>(Session session, T request)
        where T : IPlannedRequest
    {
        session.Exclusive(dryRun, plan);
        request.DryRun = session.Get(dryRun);
        request.Plan = session.Get(plan) ?? string.Empty;
        return request;
    }

    /// <summary>For what a topic has a version for.</summary>
    public void Exclude(Session session, Option other)
    {
        session.Exclusive(dryRun, other);
        session.Exclusive(plan, other);
    }

    /// <summary>Prints what a dry run has found. False when the act is done.</summary>
    public static bool Show(Session session, IPlannedResponse answer)
    {
        if (answer.Plan is not { } found)
        {
            return false;
        }

        ResultTable table = new("CHANGE", "CURRENT", "PLANNED");
        foreach (PlannedChange change in found.Changes)
        {
            table.Add(change.What, change.HasFrom ? change.From : "-", change.HasTo ? change.To : "-");
        }

        session.Results.Write(new CommandResult(ClusterResult.Document(found), table));
        session.Notices.Say(
            found.Changes.Count == 0
                ? "nothing would change"
                : $"nothing was changed; run the command with --plan {found.Id} to apply exactly this plan");
        return true;
    }
}
