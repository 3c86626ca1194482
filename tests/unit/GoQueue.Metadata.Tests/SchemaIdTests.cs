using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class SchemaIdTests
{
    [Fact]
    public void A_registry_whose_id_counter_an_import_has_exhausted_recovers_at_level_2()
    {
        MetadataState old = StateAfter(
            new FormClusterCommand("cluster") { Level = FormatLevel.One },
            new SetSchemaSettingCommand("moved", SchemaSetting.Mode, (int)SchemaMode.Import, IsForced: false),
            Register("moved", 1) with
            {
                ExpectedRevision = 2,
                Id = int.MaxValue,
            }
        );
        MetadataState state = MetadataState.ReadSnapshot(old.Snapshot()).Value;
        RegisterSchemaCommand recovering = Register("orders", 2) with { BypassesIdCounter = true };
        Assert.Equal(ErrorCode.InvalidArgument, CommandLevel.Fit(recovering, state.Image, static _ => FormatLevel.One).Error.Code);

        // A command that the previous release wrote and rejected is rejected again on replay, at any level.
        state.Apply(new RaiseLevelCommand(FormatLevel.Two), 3);
        Assert.Equal(ErrorCode.SchemaTooLarge, state.Apply(Register("orders", 2), 4).Error?.Code);

        MetadataOutcome outcome = state.Apply(MetadataCommandCodec.Decode(Encoded(recovering)).Value, 5);
        Assert.Equal((1 << 30) + 6, Assert.IsType<MetadataOutcome.SchemaRegistered>(outcome).Version.SchemaId);
        Assert.Equal(state.Snapshot(), MetadataState.ReadSnapshot(state.Snapshot()).Value.Snapshot());
    }

    private static RegisterSchemaCommand Register(string subject, int fingerprint) =>
        new(subject, 0, Id(fingerprint).Value, SchemaType.Avro, "\"int\"", []);
}
