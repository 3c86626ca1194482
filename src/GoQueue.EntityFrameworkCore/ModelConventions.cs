using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Keeps the application's model-wide conventions from breaking this library's entities.</summary>
internal static class ModelConventions
{
    /// <summary>The annotation with which <c>UseChangeTrackingProxies</c> forbids snapshot tracking.</summary>
    private const string NotificationsRequired = "ModelValidator.FullChangeTrackingNotificationsRequired";

    /// <summary>Adds the row, or a copy that EF Core creates as a proxy if the context tracks changes through proxies.</summary>
    public static void Add(DbContext context, object row)
    {
        EntityEntry entry = context.Entry(row);
        bool needsProxy = entry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.Snapshot;
        context.Add(needsProxy ? entry.CurrentValues.ToObject() : row);
    }

    /// <summary>Removes length limits. A model without such conventions stays unchanged, so it needs no migration.</summary>
    public static void Exempt(EntityTypeBuilder entity)
    {
        if (entity.Metadata.Model[NotificationsRequired] is not true)
        {
            entity.HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot); // Plain instances raise no change notifications.
        }

        foreach (IMutableProperty property in entity.Metadata.GetProperties().Where(IsTextOrBytes))
        {
            // An explicit null also takes precedence over conventions that run later.
            property.SetAnnotation("MaxLength", null);
            property.SetAnnotation("Unicode", null);
            if (property.FindAnnotation(RelationalAnnotationNames.ColumnType)?.Value is string type && type.Any(char.IsAsciiDigit))
            {
                property.SetColumnType(null);
            }
        }
    }

    /// <summary>
    /// With HiLo, each instance assigns ids from its own block, so ids would not reflect the order of the messages. A message therefore
    /// takes the next value of the sequence itself. Returns 0 if the database or EF Core assigns an ordered id.
    /// </summary>
    public static long NextOrderedId(DbContext context, IEntityType entity)
    {
        IProperty id = entity.GetProperty(nameof(OutboxMessage.Id));
        if ($"{Find(":ValueGenerationStrategy")}" != "SequenceHiLo")
        {
            return 0;
        }

        string sql = context
            .GetService<IUpdateSqlGenerator>()
            .GenerateNextSequenceValueOperation(
                Find(":HiLoSequenceName") as string ?? "EntityFrameworkHiLoSequence",
                Find(":HiLoSequenceSchema") as string ?? context.Model.GetDefaultSchema()
            );
        IRelationalDatabaseFacadeDependencies database = context.GetService<IRelationalDatabaseFacadeDependencies>();
        RelationalCommandParameterObject target = new(database.RelationalConnection, null, null, context, database.CommandLogger);
        return Convert.ToInt64(database.RawSqlCommandBuilder.Build(sql).ExecuteScalar(target));

        // Each provider has its own prefix, such as Npgsql or SqlServer.
        object? Find(string suffix) =>
            id.GetAnnotations()
                .Concat(context.Model.GetAnnotations())
                .FirstOrDefault(annotation => annotation.Name.EndsWith(suffix, StringComparison.Ordinal))
                ?.Value;
    }

    /// <summary>Throws if configuration that ran after <c>AddGoQueueOutbox</c> left a column too short for the row.</summary>
    public static void CheckLengths(IEntityType entity, OutboxMessage row)
    {
        foreach (IProperty property in entity.GetProperties().Where(static one => one.GetMaxLength() > 0))
        {
            int length = property.PropertyInfo?.GetValue(row) switch
            {
                string text => text.Length,
                byte[] bytes => bytes.Length,
                _ => 0,
            };
            if (length > property.GetMaxLength())
            {
                throw new InvalidOperationException(
                    $"The model limits the outbox column {property.Name} to a length of {property.GetMaxLength()}, but this message needs "
                        + $"{length}. Call AddGoQueueOutbox() at the end of OnModelCreating, and add a migration."
                );
            }
        }
    }

    private static bool IsTextOrBytes(IMutableProperty property) =>
        !property.IsShadowProperty() && (property.ClrType == typeof(string) || property.ClrType == typeof(byte[]));
}
