using System.CommandLine;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Plans;

/// <summary>The <c>--dry-run</c> and <c>--plan</c> options of commands whose changes can be previewed.</summary>
internal sealed class PlanOptions
{
    private readonly Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show the planned changes and the plan ID without applying them.");
    private readonly Option<string?> plan = OptionOf.Text(
        "--plan",
        "Apply the plan with this ID. Fails if the changes would now differ from the plan.",
        "ID"
    );

    /// <summary>Adds both to a command.</summary>
    public static PlanOptions Of(Command command)
    {
        PlanOptions options = new();
        command.Options.Add(options.dryRun);
        command.Options.Add(options.plan);
        return options;
    }

    /// <summary>
    /// Sends the request. Prints the plan after a dry run, and otherwise passes the response to <paramref name="applied"/>.
    /// </summary>
    public async Task<ExitCode> RunAsync<TRequest, TResponse>(
        Session session,
        TRequest request,
        Func<TRequest, CancellationToken, Task<TResponse>> send,
        Func<TResponse, Task> applied
    )
        where TRequest : IPlannedRequest
        where TResponse : IPlannedResponse
    {
        TResponse response = await send(ApplyTo(session, request), session.Cancel);
        if (!Show(session, response))
        {
            await applied(response);
        }

        return ExitCode.Ok;
    }

    /// <summary>The overload for a synchronous <paramref name="applied"/> callback.</summary>
    public Task<ExitCode> RunAsync<TRequest, TResponse>(
        Session session,
        TRequest request,
        Func<TRequest, CancellationToken, Task<TResponse>> send,
        Action<TResponse> applied
    )
        where TRequest : IPlannedRequest
        where TResponse : IPlannedResponse => RunAsync(session, request, send, response =>
        {
            applied(response);
            return Task.CompletedTask;
        });

    /// <summary>Applies the options to a request.</summary>
    public T ApplyTo<T>(Session session, T request)
        where T : IPlannedRequest
    {
        session.Exclusive(dryRun, plan);
        request.DryRun = session.Get(dryRun);
        request.Plan = session.Get(plan) ?? string.Empty;
        return request;
    }

    /// <summary>Rejects combining these options with another one, such as a topic's expected version.</summary>
    public void Exclude(Session session, Option other)
    {
        session.Exclusive(dryRun, other);
        session.Exclusive(plan, other);
    }

    /// <summary>Prints the plan of a dry run. Returns false if the operation was applied instead.</summary>
    public static bool Show(Session session, IPlannedResponse response)
    {
        if (response.Plan is not { } found)
        {
            return false;
        }

        session.Results.Write(
            new ResultList<PlannedChange>(found.Changes)
                .Column("CHANGE", static change => change.What)
                .Column("CURRENT", static change => change.HasFrom ? change.From : "-")
                .Column("PLANNED", static change => change.HasTo ? change.To : "-")
                .ToResult(ClusterResult.Document(found))
        );
        session.Notices.Info(
            found.Changes.Count == 0
                ? "nothing would change"
                : $"nothing was changed; run the command with --plan {found.Id} to apply exactly this plan"
        );
        return true;
    }
}
