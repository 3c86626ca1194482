using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Settings;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>Settings that the cluster keeps for its nodes.</summary>
public sealed class SettingTests
{
    private static readonly NodeId One = new("n1");
    private static readonly MetadataCommand Registered = new RegisterBrokerCommand(
        One,
        new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1),
        Endpoints("one", 7000),
        null,
        BrokerEpoch.None
    );

    [Fact]
    public void Settings_of_all_nodes_come_before_those_of_one()
    {
        MetadataState state = StateAfter(
            Registered,
            Alter(One, ("b", "1"), ("c", "2")),
            Alter(null, ("a", "3"), ("b", "4")),
            Alter(One, ("b", "5"), ("c", null))
        );

        Assert.Equal([new(null, "a", "3"), new(null, "b", "4"), new(One, "b", "5")], state.Image.Settings);
    }

    [Fact]
    public void A_change_that_changes_nothing_makes_no_new_version()
    {
        MetadataState state = StateAfter(Alter(null, ("a", "1")));
        Assert.Equal(1, state.Image.Version);

        state.Apply(Alter(null, ("a", "1"), ("b", null)), 1);

        Assert.Equal(1, state.Image.Version);
    }

    [Fact]
    public void Only_a_registered_node_has_settings_and_they_go_with_it()
    {
        MetadataState state = StateAfter(Registered, Alter(One, ("a", "1")));

        Assert.Equal(ErrorCode.UnknownNode, state.Apply(Alter(new NodeId("n2"), ("a", "1")), 2).Error?.Code);
        Assert.Null(state.Apply(new UnregisterBrokerCommand(One, new BrokerEpoch(1)), 3).Error);

        Assert.Empty(state.Image.Settings);
    }

    [Fact]
    public void A_change_out_of_bounds_is_refused_whole()
    {
        AlterSettingsCommand[] wrong =
        [
            Alter(null),
            Alter(null, ("b", "1"), ("a", "1")),
            Alter(null, ("a", "1"), ("a", "2")),
            Alter(null, ("A", "1")),
            Alter(null, (string.Empty, "1")),
            Alter(null, ("a", string.Empty)),
            Alter(null, ("a", "line\nline")),
            Alter(null, ("a", "é")),
            Alter(null, ("a", new string('x', AlterSettingsCommand.MaxValueLength + 1))),
            Alter(new NodeId("no node"), ("a", "1")),
        ];
        MetadataState state = new();

        Assert.All(wrong.Select((command, i) => state.Apply(command, i)), outcome =>
            Assert.Equal(ErrorCode.InvalidArgument, outcome.Error?.Code)
        );
        Assert.Equal(0, state.Image.Version);
    }

    private static AlterSettingsCommand Alter(NodeId? node, params (string Key, string? Value)[] changes) =>
        new(node, [.. changes.Select(change => new SettingChange(change.Key, change.Value))]);
}
