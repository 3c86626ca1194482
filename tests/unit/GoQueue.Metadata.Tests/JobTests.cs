using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Jobs;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class JobTests
{
    [Fact]
    public void A_job_is_changed_only_as_it_was_seen()
    {
        MetadataState state = StateAfter(new AlterJobCommand(0, 0, IsActive: false, "plan"));
        JobImage job = Assert.Single(state.Image.Jobs).Value;
        Assert.Equal(new JobImage(1, 1, IsActive: false, "plan"), job);

        state.Apply(new AlterJobCommand(1, 1, IsActive: true, "runs"), 4);
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(new AlterJobCommand(1, 1, IsActive: true, "late"), 5).Error?.Code);
        Assert.Equal(ErrorCode.UnknownJob, state.Apply(new AlterJobCommand(2, 2, IsActive: true, "none"), 6).Error?.Code);
        Assert.Equal(ErrorCode.InvalidArgument, state.Apply(new AlterJobCommand(0, 5, IsActive: true, "new"), 7).Error?.Code);
        Assert.Equal(new JobImage(1, 5, IsActive: true, "runs"), Assert.Single(state.Image.Jobs).Value);
        Assert.Equal(state.Snapshot(), MetadataState.ReadSnapshot(state.Snapshot()).Value.Snapshot());
    }

    [Fact]
    public void The_oldest_job_that_is_not_active_makes_room_and_active_ones_never_do()
    {
        MetadataState state = StateAfter([
            .. Enumerable.Range(0, JobImage.MaxCount).Select(static i => new AlterJobCommand(0, 0, IsActive: i != 1, "job")),
        ]);
        Assert.Null(state.Apply(new AlterJobCommand(0, 0, IsActive: true, "one more"), 1000).Error);
        Assert.Equal(
            (JobImage.MaxCount, false, true),
            (state.Image.Jobs.Count, state.Image.Jobs.ContainsKey(2), state.Image.Jobs.ContainsKey(1001))
        );

        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(new AlterJobCommand(0, 0, IsActive: true, "too many"), 1001).Error?.Code);
        Assert.NotNull(state.Apply(new AlterJobCommand(1, 1, IsActive: true, "but it goes on"), 1002) as MetadataOutcome.JobAltered);
    }

    [Fact]
    public void A_new_job_evicts_the_job_that_it_names_from_level_2_on()
    {
        AlterJobCommand plan = new(0, 0, IsActive: false, "plan");
        MetadataState state = StateAfter([.. Enumerable.Repeat(plan, JobImage.MaxCount)]);

        Assert.Null(state.Apply(MetadataCommandCodec.Decode(Encoded(plan with { Evicts = 7 })).Value, 1000).Error);

        Assert.Equal((true, false), (state.Image.Jobs.ContainsKey(1), state.Image.Jobs.ContainsKey(7)));
        MetadataImage old = StateAfter(new FormClusterCommand("cluster") { Level = FormatLevel.One }).Image;
        Assert.Equal(plan, CommandLevel.Fit(plan with { Evicts = 7 }, old, static _ => FormatLevel.One).Value);
    }
}
