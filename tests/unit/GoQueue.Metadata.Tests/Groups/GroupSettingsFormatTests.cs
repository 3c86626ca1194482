using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class GroupSettingsFormatTests
{
    [Fact]
    public void The_settings_of_level_5_have_the_documented_bytes()
    {
        (GroupSettings Settings, string Bytes)[] samples =
        [
            (new() { IsJobQueue = true }, "1400"),
            (new() { IsObserver = true }, "1500"),
            (new() { DeclaredFields = [] }, "160000000000"),
            (new() { DeclaredFields = ["rate"] }, "1600000001000000047261746500"),
        ];

        Assert.All(samples, static sample =>
        {
            DeclareGroupCommand command = new(
                new CreateGroupCommand(Group(1), "mails", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created),
                0,
                sample.Settings
            );
            Assert.EndsWith(sample.Bytes, Convert.ToHexString(Encoded(command)), StringComparison.Ordinal);
            Assert.Equal(command, MetadataCommandCodec.Decode(Encoded(command)).Value);
            Assert.Equal(FormatLevel.Five, CommandLevel.Of(command));
        });
    }
}
