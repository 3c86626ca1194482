using GoQueue.Client;
using GoQueue.EntityFrameworkCore;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the outbox to a model, and messages to the outbox.</summary>
public static class GoQueueOutboxExtensions
{
    /// <summary>
    /// Maps the tables <c>goqueue_outbox</c> and <c>goqueue_outbox_lease</c>. Call it at the end of <c>OnModelCreating</c>.
    /// </summary>
    public static ModelBuilder AddGoQueueOutbox(this ModelBuilder model, string? schema = null)
    {
        model.Entity<OutboxMessage>().ToTable("goqueue_outbox", schema).HasIndex(static message => message.RetryAt);
        model.Entity<OutboxLease>().ToTable("goqueue_outbox_lease", schema).Property(static lease => lease.Id).ValueGeneratedNever();
        model.Entity<OutboxLease>().HasData(new OutboxLease());
        if (model.Entity<OutboxMessage>().Property(static message => message.Id) is { Metadata.ValueGenerated: ValueGenerated.Never } id)
        {
            id.ValueGeneratedOnAdd();
        }

        ModelConventions.Exempt(model.Entity<OutboxMessage>());
        ModelConventions.Exempt(model.Entity<OutboxLease>());
        return model;
    }

    /// <summary>
    /// Adds a message to the context's pending changes. The relay publishes it after <c>SaveChanges</c> has saved it and the transaction
    /// has committed. This method does not contact the broker. A delay counts from this call.
    /// </summary>
    /// <returns>
    /// The message id, which is generated unless the options contain one. With tenants, an id from the options becomes <c>TENANT/ID</c>.
    /// </returns>
    /// <exception cref="InvalidOperationException">
    /// The context was not created by services that have an outbox for it, or no relay reads the context's database.
    /// </exception>
    public static string AddOutboxMessage(this DbContext context, string topic, object message, PublishOptions? options = null) =>
        Add(context, topic, message, options).Id;

    /// <summary>Like <see cref="AddOutboxMessage"/>, but returns a handle. Use the handle after the transaction has committed.</summary>
    /// <param name="group">The group whose job the handle follows. Default: the topic name.</param>
    /// <exception cref="InvalidOperationException">The context has no outbox, or this process does not know its database.</exception>
    public static OutboxJobHandle AddOutboxJob(
        this DbContext context,
        string topic,
        object message,
        PublishOptions? options = null,
        string? group = null
    )
    {
        (IOutboxStore store, IGoQueueClient client) = DependenciesOfHandle(context);
        (string id, string? token) = Add(context, topic, message, options);
        OutboxJobHandle handle = new(store, client.Jobs, new OutboxJob(group ?? topic, topic, id, token)) { IsSaved = false };
        context.SavedChanges += OnSaved;
        return handle;

        void OnSaved(object? sender, SavedChangesEventArgs e)
        {
            handle.IsSaved = true;
            context.SavedChanges -= OnSaved;
        }
    }

    /// <summary>Returns the handle for a stored id, without a query. The job is waiting while the outbox has any row with the id.</summary>
    /// <param name="id">The id that <see cref="AddOutboxMessage"/> or <see cref="OutboxJobHandle.Id"/> has returned.</param>
    /// <param name="group">The group whose job the handle follows. Default: the topic name.</param>
    /// <exception cref="InvalidOperationException">The context has no outbox, or this process does not know its database.</exception>
    public static OutboxJobHandle GetOutboxJob(this DbContext context, string topic, string id, string? group = null)
    {
        (IOutboxStore store, IGoQueueClient client) = DependenciesOfHandle(context);
        return new OutboxJobHandle(store, client.Jobs, new OutboxJob(group ?? topic, topic, id, Token: null));
    }

    private static (string Id, string? Token) Add(DbContext context, string topic, object message, PublishOptions? options)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        if (topic.Any(static character => !char.IsAsciiLetterOrDigit(character) && character is not ('.' or '_' or '-' or '/')))
        {
            throw new ArgumentException("No topic can have this name; use A-Z a-z 0-9 . _ -", nameof(topic));
        }

        (IServiceProvider services, IOutboxDatabases databases) = OutboxOf(context);
        IOutboxStore? store = databases.StoreOf(context);
        IEntityType entity = context.Set<OutboxMessage>().EntityType;
        (OutboxMessage row, string? token) = services.GetRequiredService<OutboxWriter>().CreateRow(topic, message, options, Qualify);
        ModelConventions.CheckLengths(entity, row);
        row.Id = ModelConventions.NextOrderedId(context, entity);
        ModelConventions.Add(context, row);
        store?.Signal.WakeOnSave(context);
        return (row.MessageId, token);

        string Qualify(string id) =>
            databases.TenantOf(context) is { } tenant
                ? TenantMessageId.Of(tenant, id, entity.GetProperty(nameof(OutboxMessage.MessageId)).GetMaxLength())
                : id;
    }

    private static (IOutboxStore Store, IGoQueueClient Client) DependenciesOfHandle(DbContext context)
    {
        (IServiceProvider services, IOutboxDatabases databases) = OutboxOf(context);
        IOutboxStore store = databases.StoreOf(context)
            ?? throw new InvalidOperationException("A job handle cannot read the outbox of this database; list its tenant in UseTenants");
        return (store, services.GetRequiredService<IGoQueueClient>());
    }

    private static (IServiceProvider Services, IOutboxDatabases Databases) OutboxOf(DbContext context)
    {
        IServiceProvider? services = context
            .GetService<IDbContextOptions>()
            .FindExtension<CoreOptionsExtension>()
            ?.ApplicationServiceProvider;
        IOutboxDatabases databases = services
            ?.GetServices<IOutboxDatabases>()
            .FirstOrDefault(one => one.ContextType.IsInstanceOfType(context))
            ?? throw new InvalidOperationException(
                $"Call AddGoQueue().AddOutbox<{context.GetType().Name}>(), and get the context from dependency injection"
            );
        return (services!, databases);
    }
}
