using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata;

/// <summary>Applies schema registrations, deletions and settings.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome RegisterSchema(RegisterSchemaCommand command, long version)
    {
        if (
            !SchemaRules
                .Register(Image.Schemas, command, version)
                .TryGet(out (SchemaRegistry After, SubjectVersion Version) done, out Error error)
        )
        {
            return new MetadataOutcome.Refused(error);
        }

        SetSchemas(done.After, version);
        return new MetadataOutcome.SchemaRegistered(done.Version);
    }

    private MetadataOutcome DeleteSchemas(DeleteSchemasCommand command, long version)
    {
        if (
            !SchemaRules
                .Delete(Image.Schemas, command, version)
                .TryGet(out (SchemaRegistry After, IReadOnlyList<int> Versions) done, out Error error)
        )
        {
            return new MetadataOutcome.Refused(error);
        }

        SetSchemas(done.After, version);
        return new MetadataOutcome.SchemasDeleted(done.Versions);
    }

    private MetadataOutcome SetSchemaSetting(SetSchemaSettingCommand command, long version)
    {
        if (!SchemaRules.Set(Image.Schemas, command, version).TryGet(out SchemaRegistry? after, out Error error))
        {
            return new MetadataOutcome.Refused(error);
        }

        SetSchemas(after, version);
        return new MetadataOutcome.SchemaSettingSet();
    }

    private void SetSchemas(SchemaRegistry schemas, long version)
    {
        if (schemas != Image.Schemas)
        {
            Image = Image with { Version = version, Schemas = schemas };
        }
    }
}
