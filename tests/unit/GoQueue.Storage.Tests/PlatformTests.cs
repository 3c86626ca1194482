using System.Runtime.InteropServices;
using GoQueue.Platform;
using GoQueue.Testing;

namespace GoQueue.Storage.Tests;

/// <summary>The values and fallbacks of each system, checked on any system.</summary>
public sealed class PlatformTests
{
    [Fact]
    public void An_exceeded_quota_has_a_different_number_on_each_system()
    {
        ErrorNumbers[] systems = [ErrorNumbers.Linux, ErrorNumbers.MacOS, ErrorNumbers.Windows];
        int[] quotas = [122, 69, unchecked((int)0x8007050F)];

        Assert.Equal(systems, quotas.Select(quota => systems.Single(system => system.DiskFull.Contains(quota))));
    }

    [UnixFact("strerror")]
    public void The_C_library_confirms_the_error_numbers()
    {
        ErrorNumbers numbers = ErrorNumbers.Current;

        Assert.Matches("temporarily unavailable", Marshal.GetPInvokeErrorMessage(numbers.WouldBlock!.Value));
        Assert.All(numbers.DiskFull, static error => Assert.Matches("No space|uota exceeded", Marshal.GetPInvokeErrorMessage(error)));
        Assert.All(numbers.OutOfHandles, static error => Assert.Matches("open files|descriptors", Marshal.GetPInvokeErrorMessage(error)));
    }

    [Theory]
    [InlineData(45, true)] // ENOTSUP
    [InlineData(5, false)] // EIO
    [InlineData(28, false)] // ENOSPC
    [InlineData(30, false)] // EROFS
    public void A_disk_error_on_macOS_does_not_fall_back_to_a_plain_fsync(int error, bool fallsBack) =>
        Assert.Equal(fallsBack, ErrorNumbers.LacksFullSync(error));

    [Fact]
    public void A_two_step_replacement_restores_the_target_on_failure_and_leaves_no_temporary_file()
    {
        using TempFolder folder = new();
        string source = Path.Join(folder.Path, "source");
        string target = Path.Join(folder.Path, "target");
        File.WriteAllText(target, "old");

        Assert.Throws<FileNotFoundException>(() => NativeFiles.ReplaceInTwoSteps(source, target));
        Assert.Equal("old", File.ReadAllText(target));

        File.WriteAllText(source, "new");
        NativeFiles.ReplaceInTwoSteps(source, target);
        Assert.Equal("new", File.ReadAllText(target));
        Assert.Equal(target, Assert.Single(Directory.GetFiles(folder.Path)));
    }

    [Fact]
    public void A_Windows_time_zone_gets_its_IANA_name_and_keeps_daylight_saving_time()
    {
        TimeSpan hour = TimeSpan.FromHours(1);
        TimeZoneInfo.AdjustmentRule summer = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue,
            DateTime.MaxValue.Date,
            hour,
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(2), 3, 5, DayOfWeek.Sunday),
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(3), 10, 5, DayOfWeek.Sunday)
        );
        TimeZoneInfo windows = TimeZoneInfo.CreateCustomTimeZone("W. Europe Standard Time", hour, "", "", "", [summer]);

        TimeZoneInfo berlin = Assert.Single(SystemTimeZones.WithIanaNames([windows]), static zone => zone.Id == "Europe/Berlin");

        Assert.True(berlin.HasSameRules(windows));
    }
}
