using GoQueue.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the inbox to a model.</summary>
public static class GoQueueInboxExtensions
{
    /// <summary>Maps the table <c>goqueue_inbox</c>. Call it at the end of <c>OnModelCreating</c>.</summary>
    public static ModelBuilder AddGoQueueInbox(this ModelBuilder model, string? schema = null)
    {
        EntityTypeBuilder<InboxMessage> inbox = model.Entity<InboxMessage>().ToTable("goqueue_inbox", schema);
        inbox.Property(static message => message.Id).ValueGeneratedNever();
        inbox.HasIndex(static message => message.ProcessedAt);
        ModelConventions.Exempt(inbox);
        return model;
    }
}
