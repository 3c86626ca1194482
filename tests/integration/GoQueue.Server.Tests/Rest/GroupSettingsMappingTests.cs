using GoQueue.Metadata.Groups;
using GoQueue.Server.Api.Groups;
using static GoQueue.Server.Api.Groups.GroupSettingsMapping;

namespace GoQueue.Server.Tests.Rest;

/// <summary>What a declaration, a merge and an alter leave of the stored settings.</summary>
public sealed class GroupSettingsMappingTests
{
    private static readonly GroupSettings Queue = GroupSettings.OfJobQueue([]);

    [Fact]
    public void A_merge_is_recognized_as_repeated_through_several_alters()
    {
        Contracts.V1.GroupSettings declared = new() { Topics = { "mails" }, Rate = "100/s" };
        GroupSettings stored = Merge(GroupSettings.Empty, declared);
        foreach (string rate in (string[])["10/s", "5/s"])
        {
            stored = LastMerge.Keep(stored, Patch(stored, new() { Rate = rate }, []));
        }

        Assert.True(LastMerge.IsRepeatedBy(Merge(stored, declared)));
        Assert.False(LastMerge.IsRepeatedBy(Merge(stored, new(declared) { Rate = "200/s" })));
        Assert.False(LastMerge.IsRepeatedBy(Merge(stored, new(declared) { Concurrency = 1 })));
        Assert.False(LastMerge.IsRepeatedBy(Replace(stored, declared)));
    }

    [Fact]
    public void A_job_queue_keeps_the_defaults_that_a_declaration_omits()
    {
        Assert.Equal(Queue with { MaxAttempts = 5 }, Replace(Queue with { Concurrency = 2 }, new() { MaxAttempts = 5 }));
        Assert.Equal(
            Queue with
            {
                DurableLeases = false,
                RetryScheduleMillis = [1],
            },
            Replace(Queue, new() { DurableLeases = false, RetryScheduleMs = { 1 } })
        );
        Assert.Equal(GroupSettings.Empty, Replace(Queue, new() { JobQueue = false }));
    }

    [Fact]
    public void An_alter_sets_and_removes_the_mark()
    {
        Assert.Equal(Queue, Patch(GroupSettings.Empty, new() { JobQueue = true }, []));
        Assert.Equal(
            Queue,
            Patch(Queue with { DurableLeases = false, RetryScheduleMillis = [1] }, new(), ["durableLeases", "retryScheduleMs"])
        );
        Assert.Equal(Queue with { IsJobQueue = false }, Patch(Queue, new(), ["jobQueue"]));
        Assert.False(Patch(Queue with { DurableLeases = false }, new() { JobQueue = true }, []).DurableLeases);
    }

    [Fact]
    public void A_merge_resets_only_what_the_previous_merge_has_named_and_no_alter_has_taken_over()
    {
        GroupSettings first = Merge(
            new GroupSettings { IsObserver = true },
            new()
            {
                Filter = "true",
                MaxAttempts = 5,
                DurableLeases = false,
                JobQueue = true,
            }
        );
        GroupSettings altered = Patch(first, new() { MaxAttempts = 5, Concurrency = 2 }, []);

        Assert.Equal(Queue with { IsObserver = true, MaxAttempts = 5, Concurrency = 2, DeclaredFields = [] }, Merge(altered, new()));
        Assert.Equal(Queue, Replace(altered, new()));
    }

    [Theory]
    [InlineData("shop", null)]
    [InlineData("other", "true")]
    public void An_application_that_has_replaced_the_settings_owns_all_but_the_limits(string application, string? filter)
    {
        GroupSettings replaced = Replace(
            Queue,
            new()
            {
                Filter = "true",
                Concurrency = 2,
                DeclaredBy = "shop",
            }
        );

        GroupSettings merged = Merge(replaced, new() { DeclaredBy = application });

        Assert.Equal((filter, 2, true, true), (merged.Filter, merged.Concurrency, merged.IsJobQueue, merged.DurableLeases));
    }
}
