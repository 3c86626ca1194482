using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class TopicLogSettingsTests
{
    [Fact]
    public void Each_setting_needs_format_level_2_and_survives_commands_and_snapshots()
    {
        Assert.True(KafkaHints.TryParse("flush.ms=1", out KafkaHints hints));
        TopicSettings[] samples =
        [
            new() { CleanupPolicy = CleanupPolicy.CompactDelete },
            new() { CleanupPolicy = CleanupPolicy.None },
            new() { DeleteRetentionMillis = 0 },
            new() { MinCompactionLagMillis = 1 },
            new() { MaxCompactionLagMillis = 1 },
            new() { TimestampBeforeMaxMillis = 0 },
            new() { TimestampAfterMaxMillis = 0 },
            new() { MinCleanableDirtyRatio = 0.1 },
            new() { KafkaHints = hints },
            new() { KeepUnsettled = true },
            new() { DeleteSettledAfterMillis = 0 },
            new() { Tiered = true },
            new() { LocalRetentionMillis = 0 },
            new()
            {
                LocalRetentionBytes = -2,
                KeepUnsettled = true,
                MinCompactionLagMillis = 1,
            },
            new() { RetentionMillis = 0 },
            new() { SegmentMillis = 1 },
            new() { SegmentBytes = 1 << 20, MaxMessageBytes = 2 << 20 },
        ];

        Assert.All(samples, static settings =>
        {
            MetadataCommand create = MetadataCommandCodec.Decode(Encoded(Create(1) with { Settings = settings })).Value;
            Assert.Equal(FormatLevel.Two, CommandLevel.Of(create));
            Assert.Equal(settings, Assert.Single(MetadataState.ReadSnapshot(StateAfter(create).Snapshot()).Value.Image.Topics).Settings);
        });
    }

    [Theory]
    [InlineData(ReleaseSettled.Always, false)]
    [InlineData(ReleaseSettled.Never, true)]
    public void A_release_mode_other_than_the_default_needs_level_6(ReleaseSettled mode, bool keepsUnsettled)
    {
        TopicSettings settings = new() { ReleaseSettled = mode, KeepUnsettled = keepsUnsettled };

        MetadataCommand create = MetadataCommandCodec.Decode(Encoded(Create(1) with { Settings = settings })).Value;

        Assert.Equal(FormatLevel.Six, CommandLevel.Of(create));
        Assert.Equal(settings, Assert.Single(MetadataState.ReadSnapshot(StateAfter(create).Snapshot()).Value.Image.Topics).Settings);
    }

    [Fact]
    public void The_encoding_matches_the_documented_layout()
    {
        TopicSettings settings = new()
        {
            DeleteRetentionMillis = 1,
            MinCompactionLagMillis = 2,
            MaxCompactionLagMillis = 3,
            TimestampBeforeMaxMillis = 4,
            TimestampAfterMaxMillis = 5,
        };

        Assert.EndsWith(
            $"808000000000{1:X16}{2:X16}{3:X16}{4:X16}{5:X16}3FE0000000000000000000046E6F6E65",
            Convert.ToHexString(Encoded(new AlterTopicCommand(Id(1), settings, 1))),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(" None ", "none")]
    [InlineData("Preallocate = TRUE; flush.ms=+07;", "flush.ms=7;preallocate=true")]
    [InlineData("compression.type=producer", "none")]
    [InlineData("flush.ms=1;flush.ms=2", null)]
    [InlineData("retention.ms=1000", null)]
    [InlineData("flush.ms", null)]
    [InlineData("", null)]
    public void Hints_are_parsed_to_their_canonical_form_or_rejected(string text, string? expected) =>
        Assert.Equal(expected, KafkaHints.TryParse(text, out KafkaHints hints) ? hints.ToString() : null);

    [Fact]
    public void The_batch_limit_is_at_most_64_MiB()
    {
        TopicSettings largest = TopicSettings.Default with { MaxMessageBytes = 64 << 20, SegmentBytes = 1 << 30 };
        Assert.Null(largest.Validate());
        Assert.NotNull((largest with { MaxMessageBytes = (64 << 20) + 1 }).Validate());
    }

    [Fact]
    public void Every_Kafka_hint_can_be_marked_as_explicit()
    {
        string names = string.Join(',', KafkaHint.All.Select(static hint => hint.Name).Order(StringComparer.Ordinal));

        Assert.Equal(names, KafkaHint.ExplicitConfigs.Normalize(names));
    }
}
