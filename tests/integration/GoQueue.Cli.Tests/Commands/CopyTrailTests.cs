using GoQueue.Cli.Import;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Where a group goes on in a copy whose offsets are others.</summary>
public sealed class CopyTrailTests
{
    [Fact]
    public void A_place_is_that_of_the_first_message_that_is_there_or_behind()
    {
        ImportOffsetMap trail = new();
        Assert.Equal((0, 0), (trail.Next, trail.TargetOffsetOf(7)));
        trail.Add(ImportOffsetMap.RunsOf([(3, 0), (4, 1), (5, 2), (9, 3), (10, 4)]), 11); // 6 to 8 are not there any more
        trail.Add(ImportOffsetMap.RunsOf([(11, 6), (12, 7)]), 13); // behind the end of a transaction
        Assert.Equal((13, 7), (trail.Next, trail.Count));
        Assert.Equal([0, 0, 1, 2, 3, 3, 4, 6, 7, 8, 8], new long[] { 0, 3, 4, 5, 6, 9, 10, 11, 12, 13, 99 }.Select(trail.TargetOffsetOf));
    }

    [Fact]
    public void Runs_that_go_on_are_one()
    {
        Assert.Equal([new CopyRun(0, 5, 3), new CopyRun(4, 8, 1)], ImportOffsetMap.RunsOf([(0, 5), (1, 6), (2, 7), (4, 8)]));
    }

    [Fact]
    public void Ranges_in_the_temporary_file_are_translated_like_those_in_memory()
    {
        using RunFile file = new();
        ImportOffsetMap map = new(file);
        int[] targets = [.. Enumerable.Range(0, 3 * RunFile.BlockLength + 1)];
        map.Add(targets.Select(static target => new CopyRun(2 * target, target, 1)), 2 * targets.Length);

        Assert.All(targets, target =>
            Assert.Equal(
                (target, null, target + 1, true),
                (map.CopyOf(2 * target), map.CopyOf(2 * target + 1), map.TargetOffsetOf(2 * target + 1), map.IsCopy(target))
            )
        );
    }
}
