using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class CommandCodecTests
{
    public static TheoryData<int> Commands => [.. Enumerable.Range(0, EveryCommand.Count)];

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_reads_back_as_it_was_written(int index)
    {
        MetadataCommand read = MetadataCommandCodec.Decode(Encoded(EveryCommand[index])).Value;

        Assert.Equal(EveryCommand[index].GetType(), read.GetType());
        Assert.Equal(EveryCommand[index].ToText(), read.ToText());
        Assert.Equal(Encoded(EveryCommand[index]), Encoded(read));
    }

    /// <summary>What the program before the cluster wrote: one line per command, in version 1.</summary>
    [Fact]
    public void The_golden_commands_of_version_1_still_read()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden", "metadata-commands-v1.hex"));

        Assert.Equal(5, lines.Length);
        Assert.Equal(
            EveryCommand.Take(5).Select(command => command.ToText()),
            lines.Select(line => MetadataCommandCodec.Decode(Convert.FromHexString(line)).Value.ToText())
        );
    }

    /// <summary>What the program before consumer groups wrote of topics: without the settings of leases.</summary>
    [Fact]
    public void The_golden_commands_of_version_2_still_read()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden", "metadata-commands-v2.hex"));

        Assert.Equal(
            EveryCommand.Skip(2).Take(2).Select(command => command.ToText()),
            lines.Select(line => MetadataCommandCodec.Decode(Convert.FromHexString(line)).Value.ToText())
        );
    }

    /// <summary>What the program before timestamps had settings wrote of topics.</summary>
    [Fact]
    public void The_golden_commands_of_version_3_still_read()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden", "metadata-commands-v3.hex"));

        Assert.Equal(
            EveryCommand.Skip(2).Take(2).Select(command => command.ToText()),
            lines.Select(line => MetadataCommandCodec.Decode(Convert.FromHexString(line)).Value.ToText())
        );
    }

    /// <summary>What the program before parents of partitions wrote.</summary>
    [Fact]
    public void The_golden_addition_of_partitions_of_version_1_still_reads()
    {
        AddPartitionsCommand read = Assert.IsType<AddPartitionsCommand>(
            MetadataCommandCodec.Decode(Golden("metadata-add-partitions-v1.hex")).Value
        );

        Assert.Equal((EveryCommand.OfType<AddPartitionsCommand>().Single() with { AddedAt = UnixMillis.None }).ToText(), read.ToText());
    }

    /// <summary>What was written while the end of a split was one for all partitions there were.</summary>
    [Fact]
    public void The_golden_end_of_a_split_of_version_1_still_reads()
    {
        EndSplitCommand read = Assert.IsType<EndSplitCommand>(
            MetadataCommandCodec
                .Decode(Convert.FromHexString("001200010000000111112222010203040506070800000002000000070000000000000fa0"))
                .Value
        );

        Assert.Equal(EveryCommand.OfType<EndSplitCommand>().Single() with { Partitions = PartitionLayout.MaxPartitions }, read);
    }

    /// <summary>One line per command, made from docs/internals/formats/metadata-commands.md by a separate encoder.</summary>
    [Fact]
    public void The_newest_golden_commands_read_and_write_the_same()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden", "metadata-commands-v4.hex"));

        Assert.Equal(lines, EveryCommand.Select(command => Convert.ToHexStringLower(Encoded(command))));
        Assert.Equal(
            lines,
            lines.Select(line => Convert.ToHexStringLower(Encoded(MetadataCommandCodec.Decode(Convert.FromHexString(line)).Value)))
        );
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Every_shortening_and_every_lengthening_is_refused(int index)
    {
        byte[] command = Encoded(EveryCommand[index]);
        for (int length = 0; length < command.Length; length++)
        {
            Assert.Equal(ErrorCode.CorruptLog, MetadataCommandCodec.Decode(command.AsSpan(0, length)).Error.Code);
        }

        Assert.Equal(ErrorCode.CorruptLog, MetadataCommandCodec.Decode([.. command, 0]).Error.Code);
    }

    [Fact]
    public void A_type_of_a_newer_program_is_refused_by_name()
    {
        Error error = MetadataCommandCodec.Decode([0x00, 0x63, 0x00, 0x01, 1, 2, 3]).Error;

        Assert.Equal(ErrorCode.UnsupportedBatchVersion, error.Code);
        Assert.Contains("type 99", error.Detail, StringComparison.Ordinal);
        Assert.Contains("newer goqueue-server", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_newer_version_of_a_known_type_is_refused_by_name()
    {
        byte[] command = Encoded(EveryCommand[2]);
        command[3] = 6;

        Error error = MetadataCommandCodec.Decode(command).Error;

        Assert.Equal(ErrorCode.UnsupportedBatchVersion, error.Code);
        Assert.Contains("CreateTopic has version 6", error.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Speed", "Scaled")]
    public void Damaged_commands_are_refused_or_applied_without_a_throw(int index)
    {
        Random random = new(index);
        byte[] command = Encoded(EveryCommand[index]);
        MetadataState state = StateAfter(EveryCommand);
        for (int i = 0; i < Iterations.Of(20_000); i++)
        {
            byte[] damaged = [.. command];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            }

            if (MetadataCommandCodec.Decode(damaged).TryGet(out MetadataCommand? decoded, out Error error))
            {
                state.Apply(decoded, 100 + i);
                if (decoded.Validate() is null && damaged[3] == command[3])
                {
                    Assert.Equal(damaged, Encoded(decoded));
                }
            }
            else
            {
                Assert.Contains(error.Code, (ErrorCode[])[ErrorCode.CorruptLog, ErrorCode.UnsupportedBatchVersion]);
            }
        }
    }

    [Fact]
    public void The_largest_topic_stays_small()
    {
        Assert.InRange(Encoded(Create(1, partitions: PartitionLayout.MaxPartitions)).Length, 285_000, 295_000);
    }

    [Fact]
    public void A_command_that_is_not_valid_is_not_written()
    {
        Assert.Throws<InvariantViolationException>(() => Encoded(Create(1, "a b")));
    }
}
