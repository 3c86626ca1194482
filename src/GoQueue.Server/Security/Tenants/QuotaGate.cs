using System.Globalization;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Security.Tenants;

/// <summary>Makes callers wait who do more than a quota of their tenant, user or client allows, and refuses connections beyond it. Costs a look at the metadata while there is no quota.</summary>
internal sealed class QuotaGate(IMetadataView metadata, Func<IQuotas?> quotas, WritingTenants writing, TimeProvider time)
{
    /// <summary>Response header: for how many milliseconds the request was held back.</summary>
    public const string Header = "goqueue-throttle-ms";

    private readonly TenantShares shares = new(writing, tenant => metadata.Image.Tenants.Contains(tenant));

    public bool IsOn => metadata.Image.Quotas.Count > 0;

    public TenantShare ShareOf(HttpContext http) => ShareOf(http.Caller().Tenant);

    public TenantShare ShareOf(string tenant) => shares.Of(tenant);

    /// <summary>For every request, once it is known who sends it. What admins do for the cluster is free, so that they can always change a quota. Null when it may go on. Codes: Overloaded, QuotaExceeded.</summary>
    public ValueTask<Error?> AdmitAsync(HttpContext http) =>
        quotas() is null || !IsOn || http.GetEndpoint() is not { } endpoint || endpoint.Metadata.GetMetadata<IAllowAnonymous>() is not null || endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is not null
            || endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>() is var needs && needs.Any(static need => need.Resource == ResourceKind.Cluster) ? default
            : AdmitAsync(http, isRead: HttpMethods.IsGet(http.Request.Method) && needs.Any(static need => need is { Action: AccessActions.Consume, Resource: ResourceKind.Topic }));

    /// <inheritdoc cref="AdmitAsync(HttpContext)"/>
    /// <param name="isRead">It gets messages, and so waits until those that were read before are paid for.</param>
    public async ValueTask<Error?> AdmitAsync(HttpContext http, bool isRead) =>
        await ConnectAsync(http) ?? await EnterAsync(http, QuotaResource.RequestRate, 1) ?? (isRead ? await EnterAsync(http, QuotaResource.ReadRate, 0) : null);

    /// <summary>Waits, and answers for how many milliseconds; the answer should say so. Codes: Overloaded, when it would take too long.</summary>
    public async ValueTask<Result<int>> WaitAsync(HttpContext http, QuotaResource rate, long amount, CancellationToken cancellationToken)
    {
        if (quotas() is not { } rates)
        {
            return 0;
        }

        if (!(await rates.TakeAsync(SubjectsOf(http), rate, amount, cancellationToken)).TryGet(out TimeSpan wait, out Error refused))
        {
            return refused;
        }

        if (wait > TimeSpan.Zero)
        {
            await Task.Delay(wait, time, cancellationToken);
        }

        return (int)Math.Ceiling(wait.TotalMilliseconds);
    }

    /// <summary>The same for a call with one answer, whose headers say how long it was. Null when it may go on.</summary>
    public async ValueTask<Error?> EnterAsync(HttpContext http, QuotaResource rate, long amount)
    {
        if (!IsOn)
        {
            return null;
        }

        if (!(await WaitAsync(http, rate, amount, http.RequestAborted)).TryGet(out int waited, out Error refused))
        {
            return refused;
        }

        if (waited > 0)
        {
            _ = int.TryParse(http.Response.Headers[Header], CultureInfo.InvariantCulture, out int before);
            http.Response.Headers[Header] = (before + waited).ToString(CultureInfo.InvariantCulture);
        }

        return null;
    }

    /// <summary>Counts messages that were read; the next read waits for them.</summary>
    /// <returns>How long.</returns>
    public ValueTask<TimeSpan> HaveReadAsync(HttpContext http, long bytes) =>
        IsOn && bytes > 0 && quotas() is { } rates ? rates.SpendAsync(SubjectsOf(http), QuotaResource.ReadRate, bytes, CancellationToken.None) : default;

    /// <summary>For streams and connections that are never refused: counts what they are about to do once everything earlier is paid for, however long that takes.</summary>
    /// <returns>How long the next has to wait, but no longer than clients should be told.</returns>
    public ValueTask<TimeSpan> PaceAsync(HttpContext http, QuotaResource rate, long amount, CancellationToken cancellationToken) =>
        IsOn && amount > 0 && quotas() is { } rates ? PaceAsync(rates, SubjectsOf(http), rate, amount, cancellationToken) : default;

    private async ValueTask<TimeSpan> PaceAsync(IQuotas rates, IReadOnlyList<QuotaSubject> subjects, QuotaResource rate, long amount, CancellationToken cancellationToken)
    {
        while (await rates.SpendAsync(subjects, rate, 0, cancellationToken) is var wait && wait > TimeSpan.Zero)
        {
            await Task.Delay(Shorter(wait, IQuotas.MaxWait), time, cancellationToken); // the quota may be larger by then
        }

        return Shorter(await rates.SpendAsync(subjects, rate, amount, cancellationToken), IQuotas.MaxWait);
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>The first request of a caller on a connection makes it count. One that is refused ends after its answer.</summary>
    public async ValueTask<Error?> ConnectAsync(HttpContext http)
    {
        if (!IsOn)
        {
            return null;
        }

        IReadOnlyList<QuotaSubject> subjects = SubjectsOf(http);
        if (http.Features.Get<ClientConnection>() is not { } connection || quotas() is not { } limits || connection.Holders.SequenceEqual(subjects))
        {
            return null;
        }

        connection.Holders = subjects;
        if (await limits.ConnectAsync(subjects, http.RequestAborted) is not { } refused)
        {
            return null;
        }

        connection.Holders = [];
        await limits.ConnectAsync(subjects, CancellationToken.None); // so that it keeps no other one out
        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return refused;
    }

    private static List<QuotaSubject> SubjectsOf(HttpContext http)
    {
        Caller caller = http.Caller();
        List<QuotaSubject> subjects = [new(QuotaKind.Tenant, caller.Tenant)];
        if (caller.User.Length > 0)
        {
            subjects.Add(new QuotaSubject(QuotaKind.User, caller.User));
        }

        if (caller.ClientId.Length > 0)
        {
            subjects.Add(new QuotaSubject(QuotaKind.Client, caller.Names.Enter(caller.ClientId)));
        }

        return subjects;
    }
}
