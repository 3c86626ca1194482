using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.RegularExpressions;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Security.Audit;
using Microsoft.AspNetCore.Http.Features;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Dry-run support for REST. <c>?dryRun=true</c> returns a plan; <c>?plan=</c> with its ID applies exactly that plan, or fails with 412
/// without changes.
/// </summary>
internal static partial class PlannedCall
{
    public const string DryRun = "dryRun";
    private const string Plan = "plan";
    private const string ExpectedVersion = "expectedVersion";
    private const int MaxTypos = 2;
    private const int PeekBytes = 64 << 10;

    /// <summary>The parameter names, for endpoints that reject unknown parameters.</summary>
    public static readonly string[] Parameters = [DryRun, Plan];

    /// <summary>Copies the dry-run query parameters into the request. Returns null on success. Code: InvalidArgument.</summary>
    public static Error? Read(HttpContext context, V1.IPlannedRequest request)
    {
        if (FindMisspelled(context) is { } misspelled)
        {
            return misspelled;
        }

        // The endpoint validates the other parameters.
        QueryReader query = new(context.Request.Query, [.. Parameters, .. context.Request.Query.Keys]);
        AuditTrail.MakeCurrent(context);
        request.DryRun |= query.Flag(DryRun);
        request.Plan = query.Text(Plan) ?? request.Plan;
        AuditTrail.RecordDryRun(context, request.DryRun);
        return query.Error
            ?? (
                request.DryRun && request.Plan.Length > 0
                    ? new Error(
                        ErrorCode.InvalidArgument,
                        "dryRun and plan are mutually exclusive: dryRun creates a plan, and plan executes it"
                    )
                    : null
            );
    }

    /// <summary>
    /// Rejects dry-run parameters on an endpoint that would ignore them and execute the operation. Otherwise returns null.
    /// </summary>
    public static Error? FindIgnored(HttpContext context)
    {
        if (
            !context.Request.QueryString.HasValue
            || HttpMethods.IsGet(context.Request.Method)
            || context.GetEndpoint()?.Metadata.GetMetadata<PlanSupport>() is not { } support
        )
        {
            return null;
        }

        string? ignored = context.Request.Query.Keys.FirstOrDefault(key =>
            context.Request.Query[key].ToString().ToLowerInvariant() is not "false"
            && (context.Request.Query[key] != string.Empty || key.Contains('=', StringComparison.Ordinal))
            && (key.Equals(Plan, StringComparison.OrdinalIgnoreCase) ? Plan : IntendedBy(key)) is { } meant
            && Parameters.Contains(meant)
            && !support.Parameters.Contains(meant)
        );
        return ignored is null
            ? null
            : new Error(ErrorCode.InvalidArgument, $"this call does not accept {ignored} as a query parameter; nothing was changed");
    }

    /// <summary>Rejects a request for a dry run or a plan in a body that the route would ignore. The body stays unread.</summary>
    public static async ValueTask<Error?> FindInIgnoredBodyAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true })
        {
            return null;
        }

        ReadResult read = await context.Request.BodyReader.ReadAtLeastAsync(PeekBytes, context.RequestAborted);
        bool asks = PlanField().IsMatch(Encoding.UTF8.GetString(read.Buffer.Slice(0, Math.Min(read.Buffer.Length, PeekBytes)).ToArray()));
        context.Request.BodyReader.AdvanceTo(read.Buffer.Start);
        return asks
            ? new Error(
                ErrorCode.InvalidArgument,
                $"this call does not read {DryRun}, {Plan} or {ExpectedVersion} from the body; nothing was changed"
            )
            : null;
    }

    /// <summary>
    /// Rejects misspellings such as <c>dry-run</c>. Some endpoints ignore unknown parameters and would execute the operation.
    /// </summary>
    public static Error? FindMisspelled(HttpContext context) =>
        context.Request.Query.Keys.FirstOrDefault(static key => IntendedBy(key) is { } intended && key != intended) is { } key
            ? new Error(ErrorCode.InvalidArgument, $"unknown parameter '{key}'; did you mean {IntendedBy(key)}? Nothing was changed")
            : null;

    /// <summary>Returns the safeguard that a parameter name stands for, or null.</summary>
    private static string? IntendedBy(string key)
    {
        // An encoded equals sign makes the value part of the name. An escaped ampersand puts "amp;" before it.
        string bare = string.Concat(
                key[(key.LastIndexOf(';') + 1)..].TakeWhile(static one => one != '=').Where(char.IsAsciiLetter).Take(32)
            )
            .ToUpperInvariant();
        return bare switch
        {
            "VALIDATEONLY" or "DRY" or "CHECK" or "NOOP" or "PREVIEW" or "SIMULATE" or "WHATIF" => DryRun,
            "IFVERSION" or "IFMATCH" => ExpectedVersion,
            _ when NearestName.Distance(bare, "DRYRUN") <= MaxTypos => DryRun,
            _ when key.Equals(ExpectedVersion, StringComparison.OrdinalIgnoreCase) => null,
            _ => NearestName.Distance(bare, "EXPECTEDVERSION") <= MaxTypos ? ExpectedVersion : null,
        };
    }

    [GeneratedRegex(
        """(dry[-_]?run|validate[-_]?only)"?\s*[:=]\s*"?(true|1)|expected[-_]?version"?\s*[:=]\s*"?[1-9]|"plan"\s*:\s*"[^"]""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex PlanField();
}
