using System.Globalization;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Security.Tenants;

/// <summary>
/// Throttles callers that exceed a tenant, user or client quota, and rejects connections beyond the quota. Without quotas, the cost is one
/// metadata lookup.
/// </summary>
internal sealed class QuotaGate(IMetadataView metadata, Func<IQuotas?> quotas, WritingTenants writing, TimeProvider time)
{
    /// <summary>Response header with the throttle time in milliseconds.</summary>
    public const string Header = "goqueue-throttle-ms";

    private readonly TenantShares shares = new(writing, tenant => metadata.Image.Tenants.Contains(tenant));

    public bool IsOn => metadata.Image.Quotas.Count > 0;

    /// <summary>Returns the delay that the response reports.</summary>
    public static int WaitedMillis(HttpContext http) =>
        int.TryParse(http.Response.Headers[Header], CultureInfo.InvariantCulture, out int millis) ? millis : 0;

    public TenantShare ShareOf(HttpContext http) => ShareOf(http.Caller().Tenant);

    public TenantShare ShareOf(string tenant) => shares.Of(tenant);

    /// <summary>
    /// Applies quotas to an authenticated request. Cluster administration is exempt, so admins can always change a quota. Returns null to
    /// proceed. Codes: Overloaded, QuotaExceeded.
    /// </summary>
    public ValueTask<Error?> AdmitAsync(HttpContext http) =>
        quotas() is null
        || !IsOn
        || http.GetEndpoint() is not { } endpoint
        || endpoint.Metadata.GetMetadata<IAllowAnonymous>() is not null
        || endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is not null
        || endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>() is var needs
            && needs.Any(static need => need.Resource == ResourceKind.Cluster)
            ? default
            : AdmitAsync(
                http,
                isRead: HttpMethods.IsGet(http.Request.Method)
                    && needs.Any(static need => need is { Action: AccessActions.Consume, Resource: ResourceKind.Topic })
            );

    /// <inheritdoc cref="AdmitAsync(HttpContext)"/>
    /// <param name="isRead">The request reads messages, so it first waits until the quota debt of earlier reads is repaid.</param>
    public async ValueTask<Error?> AdmitAsync(HttpContext http, bool isRead) =>
        await ConnectAsync(http)
        ?? await EnterAsync(http, QuotaResource.RequestRate, 1)
        ?? (isRead ? await EnterAsync(http, QuotaResource.ReadRate, 0) : null);

    /// <summary>
    /// Waits for quota and returns the delay in milliseconds, which the response should report. Codes: Overloaded if the delay would be too
    /// long.
    /// </summary>
    public async ValueTask<Result<int>> WaitAsync(HttpContext http, QuotaResource rate, long amount, CancellationToken cancellationToken)
    {
        if (quotas() is not { } rates)
        {
            return 0;
        }

        if (!(await rates.TakeAsync(SubjectsOf(http), rate, amount, cancellationToken)).TryGet(out TimeSpan wait, out Error error))
        {
            return error;
        }

        if (wait > TimeSpan.Zero)
        {
            await Task.Delay(wait, time, cancellationToken);
        }

        return (int)Math.Ceiling(wait.TotalMilliseconds);
    }

    /// <summary>Waits for quota, and reports the delay unless the response headers have been sent. Returns null to proceed.</summary>
    public async ValueTask<Error?> EnterAsync(HttpContext http, QuotaResource rate, long amount)
    {
        if (!IsOn)
        {
            return null;
        }

        if (!(await WaitAsync(http, rate, amount, http.RequestAborted)).TryGet(out int waited, out Error error))
        {
            if (!http.Response.HasStarted && quotas() is { } rates)
            {
                TimeSpan debt = await rates.SpendAsync(SubjectsOf(http), rate, 0, imposesDelay: false, http.RequestAborted);
                http.Response.Headers.RetryAfter = Math.Max(1, Math.Ceiling(debt.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
            }

            return error;
        }

        if (waited > 0 && !http.Response.HasStarted)
        {
            http.Response.Headers[Header] = (WaitedMillis(http) + waited).ToString(CultureInfo.InvariantCulture);
        }

        return null;
    }

    /// <summary>Lowers the size of a read to what the caller's quota repays within the longest delay.</summary>
    public int LimitRead(HttpContext http, int maxBytes)
    {
        if (!IsOn)
        {
            return maxBytes;
        }

        QuotaRegistry limits = metadata.Image.Quotas;
        return limits
            .WithEntity(SubjectsOf(http), QuotaResource.ReadRate)
            .Select(subject => limits.Of(subject).LimitOf(QuotaResource.ReadRate) * IQuotas.MaxWait.TotalSeconds)
            .Where(static window => window > 0)
            .Aggregate(maxBytes, static (least, window) => (int)Math.Min(least, window));
    }

    /// <summary>Charges an amount without waiting, as Kafka does. Returns the whole delay that the caller must impose.</summary>
    public ValueTask<TimeSpan> SpendAsync(HttpContext http, QuotaResource rate, long amount, CancellationToken cancellationToken) =>
        IsOn && quotas() is { } rates ? rates.SpendAsync(SubjectsOf(http), rate, amount, imposesDelay: true, cancellationToken) : default;

    /// <summary>Waits for earlier quota debt, but no longer than the longest delay.</summary>
    public async ValueTask WaitBrieflyAsync(HttpContext http, QuotaResource rate, CancellationToken cancellationToken)
    {
        if (IsOn && quotas() is { } rates)
        {
            TimeSpan debt = await rates.SpendAsync(SubjectsOf(http), rate, 0, imposesDelay: false, cancellationToken);
            await Task.Delay(Shorter(debt, IQuotas.MaxWait), time, cancellationToken);
        }
    }

    /// <summary>Charges bytes that were already read. Any resulting delay applies to the next read.</summary>
    /// <returns>The delay of the next read.</returns>
    public ValueTask<TimeSpan> ChargeReadAsync(HttpContext http, long bytes) =>
        IsOn && bytes > 0 && quotas() is { } rates
            ? rates.SpendAsync(SubjectsOf(http), QuotaResource.ReadRate, bytes, imposesDelay: false, CancellationToken.None)
            : default;

    /// <summary>
    /// Throttles a subscription without ever rejecting it. Waits as long as needed to repay earlier quota debt, then charges the
    /// amount.
    /// </summary>
    /// <returns>The delay of the next operation, capped at the maximum reported to clients.</returns>
    public ValueTask<TimeSpan> PaceAsync(HttpContext http, QuotaResource rate, long amount, CancellationToken cancellationToken) =>
        IsOn && amount > 0 && quotas() is { } rates ? PaceAsync(rates, SubjectsOf(http), rate, amount, cancellationToken) : default;

    private async ValueTask<TimeSpan> PaceAsync(
        IQuotas rates,
        IReadOnlyList<QuotaSubject> subjects,
        QuotaResource rate,
        long amount,
        CancellationToken cancellationToken
    )
    {
        while (await rates.SpendAsync(subjects, rate, 0, imposesDelay: false, cancellationToken) is var wait && wait > TimeSpan.Zero)
        {
            await Task.Delay(Shorter(wait, IQuotas.MaxWait), time, cancellationToken); // recheck, because the quota may be raised
        }

        return Shorter(await rates.SpendAsync(subjects, rate, amount, imposesDelay: true, cancellationToken), IQuotas.MaxWait);
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>
    /// Charges a connection to the caller's quotas on the first request. A rejected connection closes after the response.
    /// </summary>
    public async ValueTask<Error?> ConnectAsync(HttpContext http)
    {
        if (!IsOn)
        {
            return null;
        }

        IReadOnlyList<QuotaSubject> subjects = SubjectsOf(http);
        if (
            http.Features.Get<ClientConnection>() is not { } connection
            || quotas() is not { } limits
            || connection.Holders.SequenceEqual(subjects)
        )
        {
            return null;
        }

        connection.Holders = subjects;
        if (await limits.ConnectAsync(subjects, http.RequestAborted) is not { } error)
        {
            return null;
        }

        connection.Holders = [];
        await limits.ConnectAsync(subjects, CancellationToken.None); // report the lower count, to free the slot
        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return error;
    }

    private List<QuotaSubject> SubjectsOf(HttpContext http)
    {
        Caller caller = http.Caller();
        List<QuotaSubject> subjects = [new(QuotaKind.Tenant, caller.Tenant)];
        if (caller.User.Length > 0)
        {
            subjects.Add(new QuotaSubject(QuotaKind.User, TenantUsers.Qualify(metadata.Image, caller.Tenant, caller.User)));
        }

        if (caller.ClientId.Length > 0)
        {
            subjects.Add(new QuotaSubject(QuotaKind.Client, caller.Names.ToInternal(caller.ClientId)));
        }

        return subjects;
    }
}
