using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>The outboxes of one context type.</summary>
internal interface IOutboxDatabases
{
    Type ContextType { get; }

    /// <summary>Returns the outbox of the context's database, or null if this process does not know that database.</summary>
    /// <exception cref="InvalidOperationException">No relay would publish a message that the context saves.</exception>
    IOutboxStore? StoreOf(DbContext context);

    /// <summary>Returns the tenant of the context's database, or null without tenants. Call <see cref="StoreOf"/> first.</summary>
    string? TenantOf(DbContext context);

    /// <summary>Wakes the relay of the context's database, if this process has one.</summary>
    void Wake(DbContext context);
}

/// <summary>Tracks the databases that have an outbox: the context's default database, or one for each tenant. Thread-safe.</summary>
internal sealed class OutboxDatabases<TContext>(IServiceScopeFactory scopes, IOptionsMonitor<OutboxOptions> options, OutboxLog log)
    : IOutboxDatabases
    where TContext : DbContext
{
    private const int MaxWarnings = 1000;

    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, bool> warned = new(StringComparer.Ordinal);
    private Dictionary<string, OutboxStore<TContext>> byTenant = new(StringComparer.Ordinal);
    private volatile Dictionary<string, OutboxStore<TContext>> byIdentity = new(StringComparer.Ordinal);

    public static string OptionsName => typeof(TContext).FullName!;

    public Type ContextType => typeof(TContext);

    public OutboxOptions Options { get; } = options.Get(OptionsName);

    /// <summary>The databases as of the last refresh.</summary>
    public IReadOnlyCollection<OutboxStore<TContext>> Stores => byIdentity.Values;

    /// <summary>Why the tenants could not be listed at the last attempt, or null.</summary>
    public string? Problem { get; set; }

    /// <summary>Set when a message for a new tenant has refreshed the list.</summary>
    public OutboxSignal Added { get; } = new();

    public IOutboxStore? StoreOf(DbContext context)
    {
        string identity = IdentityOf(context);
        if (byIdentity.TryGetValue(identity, out OutboxStore<TContext>? store) || warned.ContainsKey(identity))
        {
            return store;
        }

        bool mustRelay = Options is { RunRelay: true, RejectUnknownDatabases: true };
        Refresh(rereadsKnown: false);
        if (!byIdentity.ContainsKey(identity))
        {
            Refresh(rereadsKnown: true); // A connection string may have changed.
        }

        if (byIdentity.TryGetValue(identity, out store))
        {
            Added.Wake();
            return store;
        }

        if (mustRelay)
        {
            throw new InvalidOperationException(
                $"No relay publishes the outbox of database '{identity}'. With a database per tenant, call UseTenants in the options of "
                    + $"AddOutbox<{typeof(TContext).Name}>, and include this tenant. "
                    + "If another process relays it, set RejectUnknownDatabases to false."
            );
        }

        if (warned.Count >= MaxWarnings)
        {
            warned.Clear();
        }

        warned[identity] = true;
        log.UnknownDatabase(identity);
        return null;
    }

    public string? TenantOf(DbContext context)
    {
        if (Options.Tenants is null)
        {
            return null;
        }

        // An unlisted database has no name, and its address must not appear in messages.
        string identity = IdentityOf(context);
        return byIdentity.GetValueOrDefault(identity)?.Tenant ?? TenantMessageId.Hash(identity);
    }

    public void Wake(DbContext context) => byIdentity.GetValueOrDefault(IdentityOf(context))?.Signal.Wake();

    /// <summary>Lists the tenants again. Tenants that share a database share its relay.</summary>
    /// <param name="rereadsKnown">Whether to determine the database of the known tenants again.</param>
    public void Refresh(bool rereadsKnown)
    {
        lock (gate)
        {
            Dictionary<string, OutboxStore<TContext>> tenants = new(StringComparer.Ordinal);
            Dictionary<string, OutboxStore<TContext>> identities = new(StringComparer.Ordinal);
            Problem = null;
            foreach (string tenant in ListTenants())
            {
                OutboxStore<TContext> store = byTenant.GetValueOrDefault(tenant) ?? new(scopes, Options, tenant);
                tenants[tenant] = store;
                if (rereadsKnown || store.Identity is null)
                {
                    Identify(store);
                }

                if (store.Identity is { } identity)
                {
                    identities.TryAdd(identity, store);
                }
            }

            (byTenant, byIdentity) = (tenants, identities);
        }
    }

    private string IdentityOf(DbContext context) => DatabaseIdentity.Of<OutboxMessage>(context, includesUser: Options.Tenants is not null);

    /// <summary>One tenant's broken configuration must not stop the relays of the others.</summary>
    private void Identify(OutboxStore<TContext> store)
    {
        try
        {
            store.Identify();
        }
        catch (Exception failure) when (Options.Tenants is not null)
        {
            Problem = $"the outbox of {store.Name} cannot be opened: {failure.Message}";
            log.RelayFailed(failure, store.Name);
        }
    }

    /// <summary>The default database is the tenant with an empty name.</summary>
    private string[] ListTenants()
    {
        if (Options.Tenants is not { } tenants)
        {
            return [""];
        }

        AsyncServiceScope scope = scopes.CreateAsyncScope();
        try
        {
            return [.. tenants.List(scope.ServiceProvider).Distinct(StringComparer.Ordinal)];
        }
        finally
        {
            _ = scope.DisposeAsync().AsTask(); // A synchronous call fails if a service has only DisposeAsync.
        }
    }
}
