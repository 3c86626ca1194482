using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Backups;

public sealed class DeletionPolicyTests
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    private static readonly Generation First = new(0, Guid.Empty);

    [Fact]
    public void The_default_keeps_every_minute_for_an_hour_every_hour_for_two_days_and_every_day_for_a_week()
    {
        List<CutName> cuts = [];
        for (long minute = 0; minute <= 10 * 24 * 60; minute++)
        {
            cuts.Add(Cut(minute + 1, minute * Minute) with { IsPinned = minute == 7 });
            cuts = minute % 30 == 0 ? Kept(cuts) : cuts;
        }

        long[] expected =
        [
            7 * Minute,
            .. Enumerable.Range(3, 5).Select(static day => day * Day),
            .. Enumerable.Range(0, 47).Select(static hour => (8 * Day) + (hour * Hour)),
            .. Enumerable.Range(0, 61).Select(static minute => (10 * Day) - Hour + (minute * Minute)),
        ];
        Assert.Equal(expected, cuts.Select(static cut => cut.Time.Value));
    }

    [Fact]
    public void A_clock_jump_or_a_long_outage_keeps_the_last_backup_before_it()
    {
        CutName[] before = [.. Enumerable.Range(0, 5).Select(static i => Cut(i + 1, i * Minute))];
        List<CutName> kept = Kept([.. before, .. Enumerable.Range(0, 3).Select(static i => Cut(i + 6, (400 * Day) + (i * Minute)))]);
        Assert.Contains(before[0], kept);
        Assert.Contains(before[^1], kept);
        Assert.DoesNotContain(before[2], kept);
    }

    [Fact]
    public void The_newest_complete_backup_outlasts_any_number_of_incomplete_ones()
    {
        CutName[] cuts = [.. Enumerable.Range(0, 30).Select(static day => Cut(day + 1, day * Day) with { IsIncomplete = day > 1 })];
        Assert.Equal(cuts[1], Kept([.. cuts])[0]);
    }

    [Fact]
    public void A_recovered_cluster_deletes_no_backup_or_part_of_the_old_generation()
    {
        Generation next = new(1, Guid.Empty);
        CutName[] cuts = [.. Enumerable.Range(0, 30).Select(day => Cut(day + 1, day * Day) with { Generation = day < 5 ? First : next })];
        Assert.All(DeletionPolicy.ExpiredBackups(cuts, BackupRetention.Default, default, ownsEarlier: false), cut =>
            Assert.Equal(next, cut.Generation)
        );
        Assert.Contains(cuts[0], DeletionPolicy.ExpiredBackups(cuts, BackupRetention.Default, default, ownsEarlier: true));

        HashSet<string> used = [];
        BackupPart part = BackupPart.Of(3, "abc"u8);
        Assert.False(DeletionPolicy.MayDeletePart(part.KeyIn(First), used, next, 9, ownsEarlier: false));
        Assert.False(DeletionPolicy.MayDeletePart(part.KeyIn(next), used, First, 9, ownsEarlier: true));
        Assert.False(DeletionPolicy.MayDeletePart(part.KeyIn(next), used, next, 3, ownsEarlier: false));
        Assert.True(DeletionPolicy.MayDeletePart(part.KeyIn(next), used, next, 4, ownsEarlier: false));
    }

    [Theory]
    [InlineData("")]
    [InlineData("7d")]
    [InlineData("1h:1m")]
    [InlineData("0s:1h")]
    [InlineData("1s:7d")]
    [InlineData("1d:6M")]
    public void An_invalid_or_excessive_retention_is_rejected(string text) => Assert.Null(BackupRetention.Parse(text));

    private static CutName Cut(long number, long time) => new(First, number, new UnixMillis(time), 0, 0);

    private static List<CutName> Kept(List<CutName> cuts) =>
        [.. cuts.Except(DeletionPolicy.ExpiredBackups([.. cuts], BackupRetention.Default, TimeSpan.FromHours(1), ownsEarlier: true))];
}
