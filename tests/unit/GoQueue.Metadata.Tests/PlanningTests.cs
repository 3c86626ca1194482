using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Settings;

namespace GoQueue.Metadata.Tests;

/// <summary>Commands that were chosen by one version of the metadata, and what admins see of a change.</summary>
public sealed class PlanningTests
{
    [Fact]
    public void A_command_that_was_chosen_by_another_version_is_refused_and_changes_nothing()
    {
        MetadataState state = new();
        Assert.Null(state.Apply(Set("1") with { BasedOn = 0 }, 0).Error);

        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Set("2") with { BasedOn = 0 }, 1).Error?.Code);

        Assert.Equal(("1", 1), (Assert.Single(state.Image.Settings).Value, state.Image.Version));
        Assert.Null(state.Apply(Set("2") with { BasedOn = 1 }, 2).Error);
    }

    [Fact]
    public void A_difference_names_what_was_what_is_and_what_is_gone()
    {
        MetadataState state = new();
        state.Apply(new AlterSettingsCommand(null, [new SettingChange("a", "1"), new SettingChange("b", "2")]), 0);
        MetadataImage before = state.Image;
        MetadataState copy = MetadataState.CopyOf(before);
        copy.Apply(
            new AlterSettingsCommand(null, [new SettingChange("a", "3"), new SettingChange("b", null), new SettingChange("c", "4")]),
            1
        );

        Assert.Equal([new("a", "1", "3"), new("b", "2", null), new("c", null, "4")], ImageDifference.Between(before, copy.Image));
        Assert.Empty(ImageDifference.Between(before, state.Image));
    }

    private static AlterSettingsCommand Set(string value) => new(null, [new SettingChange("a", value)]);
}
