using System.Security.Cryptography;
using System.Text;
using GoQueue.Broker.Planning;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Audit;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Plans;

/// <summary>
/// Runs dangerous REST and gRPC operations in one of three modes: dry run, apply exactly a given plan, or apply immediately
/// (docs/adr/0052-one-way-to-plan.md). A plan's ID is a digest of its changes, so plans are not stored and any node can verify one.
/// </summary>
internal sealed class PlanRunner(BrokerPorts broker)
{
    private const int IdBytes = 8;

    /// <summary>
    /// Runs a metadata operation. Returns the plan for a dry run, or null once applied. Codes: those of the operation, PreconditionFailed,
    /// MetadataUnavailable.
    /// </summary>
    /// <param name="act">The operation. It must use only the services passed to it, and returns null on success.</param>
    /// <param name="isBasedOnImage">
    /// The operation is a read-modify-write, so it is retried after a concurrent change even without a plan.
    /// </param>
    public async ValueTask<Result<V1.Plan?>> RunAsync(
        V1.IPlannedRequest request,
        Func<AdminServices, ValueTask<Error?>> act,
        CancellationToken cancellationToken,
        bool isBasedOnImage = false
    )
    {
        bool isPlanned = request.DryRun || request.Plan.Length > 0;
        if (broker.IfOpen is not { Cluster: { } cluster } running || (isPlanned && running.Acts is null))
        {
            return new Error(ErrorCode.MetadataUnavailable, "this node has not joined a cluster yet; retry shortly");
        }

        if (!isPlanned && (!isBasedOnImage || running.Acts is null))
        {
            return await act(new AdminServices(broker.Image, cluster, running.Schemas, running.Topics)) is { } refused
                ? refused
                : (V1.Plan?)null;
        }

        AdminPlanner planner = running.Acts!;
        if (request.DryRun)
        {
            return (await planner.DryRunAsync(act, cancellationToken)).TryGet(out IReadOnlyList<PlannedChange>? changes, out Error error)
                ? ToWire(changes)
                : error;
        }

        IReadOnlyList<PlannedChange> compared = [];
        Error? failed = await planner.ApplyAsync(
            act,
            changes =>
            {
                compared = changes;
                return isPlanned ? CheckPlan(request, changes) : null;
            },
            cancellationToken
        );
        return failed is { } reason ? reason : Done(compared);
    }

    /// <summary>Runs a metadata operation that returns a result, or returns its plan for a dry run.</summary>
    public async ValueTask<Result<Planned<T>>> RunAsync<T>(
        V1.IPlannedRequest request,
        Func<AdminServices, ValueTask<Result<T>>> act,
        CancellationToken cancellationToken,
        bool isBasedOnImage = false
    )
        where T : class
    {
        T? response = null;
        Result<V1.Plan?> ran = await RunAsync(
            request,
            async acts =>
            {
                Result<T> done = await act(acts);
                response = done.IsOk ? done.Value : null;
                return done.IsOk ? null : done.Error;
            },
            cancellationToken,
            isBasedOnImage
        );
        return ran.TryGet(out V1.Plan? plan, out Error error) ? new Planned<T>(plan, plan is null ? response : null) : error;
    }

    /// <summary>Runs an operation outside the metadata. The plan is verified just before execution.</summary>
    /// <param name="look">Computes the changes that the operation would make.</param>
    /// <param name="act">The operation. Returns the code None on success.</param>
    public static async ValueTask<Result<V1.Plan?>> RunAsync(
        V1.IPlannedRequest request,
        Func<ValueTask<Result<IReadOnlyList<PlannedChange>>>> look,
        Func<ValueTask<Error>> act
    )
    {
        IReadOnlyList<PlannedChange>? changes = [];
        if (request.DryRun || request.Plan.Length > 0)
        {
            if (!(await look()).TryGet(out changes, out Error error))
            {
                return error;
            }

            if (request.DryRun)
            {
                return ToWire(changes);
            }

            if (CheckPlan(request, changes) is { } other)
            {
                return other;
            }
        }

        return await act() is { Code: not ErrorCode.None } failed ? failed : Done(changes);
    }

    /// <summary>Returns an operation's error, or null on success.</summary>
    public static async ValueTask<Error?> ErrorOf(ValueTask<Error> act) =>
        await act is { Code: not ErrorCode.None } error ? error : (Error?)null;

    /// <summary>Records the changes for the audit log and returns a null plan, which means "applied".</summary>
    private static Result<V1.Plan?> Done(IReadOnlyList<PlannedChange> changes)
    {
        AuditTrail.Changed(changes);
        return (V1.Plan?)null;
    }

    private static Error? CheckPlan(V1.IPlannedRequest request, IReadOnlyList<PlannedChange> changes) =>
        IdOf(changes) == request.Plan
            ? null
            : new Error(
                ErrorCode.PreconditionFailed,
                $"the operation no longer matches plan {request.Plan}, so nothing was changed: repeat the dry run to get a new plan"
            );

    private static V1.Plan ToWire(IReadOnlyList<PlannedChange> changes)
    {
        V1.Plan plan = new() { Id = IdOf(changes) };
        foreach (PlannedChange change in changes)
        {
            V1.PlannedChange wire = new() { What = change.What };
            if (change.From is { } from)
            {
                wire.From = from;
            }

            if (change.To is { } to)
            {
                wire.To = to;
            }

            plan.Changes.Add(wire);
        }

        return plan;
    }

    private static string IdOf(IReadOnlyList<PlannedChange> changes)
    {
        StringBuilder text = new();
        foreach (PlannedChange change in changes)
        {
            text.Append(change.What).Append('\0').Append(change.From ?? "\u0001").Append('\0').Append(change.To ?? "\u0001").Append('\n');
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())).AsSpan(0, IdBytes));
    }
}
