using GoQueue.Core;
using GoQueue.Server.Security.Audit;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Calls for acts that can be shown before they are done: <c>?dryRun=true</c> answers the plan, <c>?plan=</c> with its id does exactly that, or nothing (412).</summary>
internal static class PlannedCall
{
    public const string DryRun = "dryRun";
    private const string Plan = "plan";

    /// <summary>For those who know all parameters of their call.</summary>
    public static readonly string[] Parameters = [DryRun, Plan];

    /// <summary>Puts what the address says into the request. Null when that is fine. Code: InvalidArgument.</summary>
    public static Error? Read(HttpContext context, V1.IPlannedRequest request)
    {
        if (FindMisspelled(context) is { } misspelled)
        {
            return misspelled;
        }

        QueryReader query = new(context.Request.Query, [.. Parameters, .. context.Request.Query.Keys]); // the others are for the call
        AuditTrail.Attend(context);
        request.DryRun |= query.Flag(DryRun);
        request.Plan = query.Text(Plan) ?? request.Plan;
        if (request.DryRun)
        {
            context.Features.Get<AuditTrail>()?.Add("dry run");
        }

        return query.Error ?? (request.DryRun && request.Plan.Length > 0 ? new Error(ErrorCode.InvalidArgument,
            "dryRun and plan are mutually exclusive: dryRun creates a plan, and plan executes it") : null);
    }

    /// <summary>Who asks what a call would do must not have it done because the call has no such answer. Null for all others.</summary>
    public static Error? FindIgnored(HttpContext context)
    {
        if (!context.Request.QueryString.HasValue || HttpMethods.IsGet(context.Request.Method) || context.GetEndpoint()?.Metadata.GetMetadata<PlanSupport>() is not { } support)
        {
            return null;
        }

        string? ignored = Parameters.FirstOrDefault(name => context.Request.Query[name].ToString().ToLowerInvariant() is not ("" or "false") && !support.Parameters.Contains(name));
        return ignored is null ? null : new Error(ErrorCode.InvalidArgument,
            $"this call does not accept {ignored} as a query parameter; nothing was changed");
    }

    /// <summary>A parameter that nobody knows is ignored by some calls. Nobody who wrote dry-run wants the act itself.</summary>
    public static Error? FindMisspelled(HttpContext context) =>
        context.Request.Query.Keys.FirstOrDefault(static key => key != DryRun && key.Replace("-", string.Empty, StringComparison.Ordinal).Replace("_", string.Empty, StringComparison.Ordinal).Equals(DryRun, StringComparison.OrdinalIgnoreCase)) is { } key
            ? new Error(ErrorCode.InvalidArgument, $"unknown parameter '{key}'; did you mean {DryRun}? Nothing was changed") : null;
}
