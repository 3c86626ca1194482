using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class SchemaSubjectTests
{
    private static readonly TopicSettings Restricted = new()
    {
        SchemaValidation = SchemaValidation.Enforce,
        Partitioner = Partitioner.Murmur2,
        SchemaSubject = new SchemaSubject(SubjectStrategy.Fixed, "Aé"),
    };

    [Theory]
    [InlineData(" ANY ", "any")]
    [InlineData("Topic-Name", "topic-name")]
    [InlineData("RecordNameStrategy", "record-name")]
    [InlineData("topic-record-name", "topic-record-name")]
    [InlineData("Subject: shop.Order", "subject:shop.Order")]
    [InlineData("subject:any", "subject:any")]
    [InlineData("orders-value", null)]
    [InlineData("subject:", null)]
    [InlineData("subject:a\nb", null)]
    [InlineData("", null)]
    public void Text_is_parsed_to_its_canonical_form_or_rejected(string text, string? expected) =>
        Assert.Equal(expected, SchemaSubject.TryParse(text, out SchemaSubject subject) ? subject.ToString() : null);

    [Fact]
    public void The_setting_survives_commands_and_snapshots()
    {
        AlterTopicCommand alter = new(Id(1), Restricted, 1);
        Assert.EndsWith("92" + "04" + "00000003" + "41C3A9", Convert.ToHexString(Encoded(alter)), StringComparison.Ordinal);
        Assert.Equal(alter, MetadataCommandCodec.Decode(Encoded(alter)).Value);

        MetadataCommand create = MetadataCommandCodec.Decode(Encoded(Create(1) with { Settings = Restricted })).Value;
        MetadataState restored = MetadataState.ReadSnapshot(StateAfter(create).Snapshot()).Value;
        Assert.Equal(Restricted, Assert.Single(restored.Image.Topics).Settings);
    }

    [Theory]
    [InlineData("0000000000")] // the default, which is written without the flag
    [InlineData("0400000000")] // a fixed subject without a name
    [InlineData("010000000141")] // a strategy with a name
    [InlineData("0500000000")] // an unknown strategy
    public void An_invalid_encoding_is_rejected(string tail)
    {
        byte[] bytes = [.. Encoded(new AlterTopicCommand(Id(1), Restricted, 1))[..^8], .. Convert.FromHexString(tail)];

        Assert.False(MetadataCommandCodec.Decode(bytes).TryGet(out MetadataCommand? command, out _) && command.Validate() is null);
    }

    [Fact]
    public void A_restriction_needs_format_level_2()
    {
        MetadataImage image = StateAfter(new FormClusterCommand("cluster") { Level = FormatLevel.One }).Image;

        Assert.Equal(ErrorCode.InvalidArgument, Fit(Create(1) with { Settings = Restricted }));
        Assert.Equal(ErrorCode.InvalidArgument, Fit(new AlterTopicCommand(Id(1), Restricted, 1)));
        Assert.Equal(ErrorCode.None, Fit(new AlterTopicCommand(Id(1), Restricted with { SchemaSubject = SchemaSubject.Any }, 1)));

        ErrorCode Fit(MetadataCommand command) => CommandLevel.Fit(command, image, static _ => FormatLevel.One).Error.Code;
    }
}
