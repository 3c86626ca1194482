using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>What is written while some nodes of a cluster run an older release (docs/adr/0054).</summary>
public sealed class CommandLevelTests
{
    public static TheoryData<int> Commands => [.. Enumerable.Range(0, EveryCommand.Count)];

    [Fact]
    public void Every_command_type_has_a_level()
    {
        string source = File.ReadAllText(SourceOf());

        Assert.All(typeof(MetadataCommand).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(MetadataCommand))), type =>
            Assert.Contains(type.Name, source, StringComparison.Ordinal)
        );

        static string SourceOf([CallerFilePath] string here = "") =>
            Path.Combine(Path.GetDirectoryName(here)!, "../../../src/GoQueue.Metadata/Commands/CommandLevel.cs");
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_is_written_as_it_is_to_new_nodes_and_to_old_ones_in_a_form_that_they_read_or_not_at_all(int index)
    {
        MetadataCommand command = EveryCommand[index];
        Assert.Same(command, CommandLevel.Fit(command, new MetadataState().Image, static _ => null).Value);

        MetadataImage old = OldCluster().Image;
        if (!CommandLevel.Fit(command, old, static _ => FormatLevel.First).TryGet(out MetadataCommand? fitting, out Error refusal))
        {
            Assert.Equal(ErrorCode.InvalidArgument, refusal.Code);
            Assert.Contains("upgrade n1, n2", refusal.Detail, StringComparison.Ordinal);
            return;
        }

        ArrayBufferWriter<byte> bytes = new();
        MetadataCommandCodec.Encode(fitting, bytes, old.Level);
        (short type, short version) = (
            BinaryPrimitives.ReadInt16BigEndian(bytes.WrittenSpan),
            BinaryPrimitives.ReadInt16BigEndian(bytes.WrittenSpan[2..])
        );
        Assert.True(
            fitting is RaiseLevelCommand || (type is >= 1 and <= 13 && version == (type is 3 or 4 ? 2 : 1)),
            $"type {type} of version {version}"
        );
        Assert.Equal(fitting.ToText(), MetadataCommandCodec.Decode(bytes.WrittenSpan).Value.ToText());
    }

    [Fact]
    public void Who_makes_a_topic_and_where_Kafka_clients_go_is_left_out_for_old_nodes()
    {
        CreateTopicCommand create = Create(1) with { Creator = new Creator("ada", string.Empty) };
        RegisterBrokerCommand register = Register("n1", 1) with { Endpoints = Endpoints("one", 7000) with { Kafka = new("one", 9092) } };

        Assert.Equal(Creator.None, Assert.IsType<CreateTopicCommand>(Fit(create).Value).Creator);
        Assert.Null(Assert.IsType<RegisterBrokerCommand>(Fit(register).Value).Endpoints.Kafka);
        Assert.False(Fit(create with { Settings = TopicSettings.Default with { MaxAttempts = 4 } }).IsOk);

        static Result<MetadataCommand> Fit(MetadataCommand command) => CommandLevel.Fit(command, OldCluster().Image, static _ => null);
    }

    [Fact]
    public void The_external_Kafka_endpoint_is_omitted_below_level_4_and_added_later_in_the_same_broker_epoch()
    {
        RegisterBrokerCommand plain = Register("n1", 1) with { Endpoints = Endpoints("one", 7000) with { Kafka = new("one", 9092) } };
        RegisterBrokerCommand both = plain with { Endpoints = plain.Endpoints with { KafkaExternal = new("outside", 9094) } };
        MetadataImage old = StateAfter(new FormClusterCommand("one") { Level = FormatLevel.Three }).Image;
        Assert.Equal(plain, CommandLevel.Fit(both, old, static _ => null).Value);

        FormClusterCommand form = new("one") { Level = FormatLevel.Four };
        Brokers.BrokerImage before = StateAfter(form, plain).Image.Brokers[0];
        ArrayBufferWriter<byte> bytes = new();
        MetadataCommandCodec.Encode(both with { Previous = before.Epoch, KeepsEpoch = true }, bytes, FormatLevel.Four);
        MetadataState after = StateAfter(form, plain, MetadataCommandCodec.Decode(bytes.WrittenSpan).Value);

        Assert.Equal(before with { Endpoints = both.Endpoints }, MetadataState.ReadSnapshot(after.Snapshot()).Value.Image.Brokers[0]);
    }

    [Fact]
    public void A_cluster_at_level_1_keeps_the_fields_of_level_1()
    {
        MetadataImage image = StateAfter(new FormClusterCommand("one") { Level = FormatLevel.One }).Image;
        CreateTopicCommand create = Create(1) with { Creator = new Creator("ada", string.Empty) };
        RegisterBrokerCommand register = Register("n1", 1) with { Endpoints = Endpoints("one", 7000) with { Kafka = new("one", 9092) } };

        Assert.Same(create, CommandLevel.Fit(create, image, static _ => FormatLevel.One).Value);
        Assert.Same(register, CommandLevel.Fit(register, image, static _ => FormatLevel.One).Value);
    }

    [Fact]
    public void The_level_of_a_cluster_begins_with_that_of_its_nodes_and_never_falls()
    {
        MetadataState state = OldCluster();
        Assert.Equal(FormatLevel.First, state.Image.Level);
        Assert.Equal(1, StateAfter(new FormClusterCommand("new") { Level = 1 }).Image.Level);

        state.Apply(new RaiseLevelCommand(1), 10);
        Assert.Equal(1, state.Image.Level);
        Assert.Equal(1, MetadataState.ReadSnapshot(state.Snapshot()).Value.Image.Level);

        state.Apply(new FormClusterCommand("old"), 11);
        Assert.Equal(1, state.Image.Level);
    }

    /// <summary>Programs between two releases wrote what they liked: nothing of it may be missing in a snapshot.</summary>
    [Fact]
    public void A_command_that_old_nodes_do_not_read_raises_the_level_where_it_stands_in_the_log()
    {
        MetadataState state = OldCluster();

        state.Apply(new CreateGroupCommand(Group(1), "billing", default, default, default, Created), 10);

        Assert.Equal(1, state.Image.Level);
        Assert.Equal(state.Image.ToText(), MetadataState.ReadSnapshot(state.Snapshot()).Value.Image.ToText());
    }

    [Fact]
    public void A_level_above_that_of_this_program_is_refused_by_name()
    {
        Error error = MetadataCommandCodec.Decode(Encoded(new RaiseLevelCommand(FormatLevel.Newest + 1))).Error;

        Assert.Equal(ErrorCode.UnsupportedBatchVersion, error.Code);
        Assert.Contains("newer goqueue-server", error.Detail, StringComparison.Ordinal);
    }

    private static MetadataState OldCluster() => StateAfter(new FormClusterCommand("old"), Register("n1", 1), Register("n2", 2));

    private static RegisterBrokerCommand Register(string node, int disk) =>
        new(new NodeId(node), new Guid(disk, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), Endpoints(node, 7000), null, BrokerEpoch.None);
}
