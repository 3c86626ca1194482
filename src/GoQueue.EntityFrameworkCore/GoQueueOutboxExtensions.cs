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
    public static string AddOutboxMessage(this DbContext context, string topic, object message, PublishOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        if (topic.Any(static character => !char.IsAsciiLetterOrDigit(character) && character is not ('.' or '_' or '-' or '/')))
        {
            throw new ArgumentException("No topic can have this name; use A-Z a-z 0-9 . _ -", nameof(topic));
        }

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
        OutboxSignal? signal = databases.SignalOf(context);
        OutboxMessage row = services!.GetRequiredService<OutboxWriter>().CreateRow(topic, message, options);
        IEntityType entity = context.Set<OutboxMessage>().EntityType;
        if (options?.MessageId is { } id && databases.TenantOf(context) is { } tenant)
        {
            row.MessageId = TenantMessageId.Of(tenant, id, entity.GetProperty(nameof(OutboxMessage.MessageId)).GetMaxLength());
        }

        ModelConventions.CheckLengths(entity, row);
        row.Id = ModelConventions.NextOrderedId(context, entity);
        ModelConventions.Add(context, row);
        signal?.WakeOnSave(context);
        return row.MessageId;
    }
}
