using GoQueue.Broker.Controller;
using GoQueue.Broker.Planning;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Controller.TestMembers;

namespace GoQueue.Broker.Tests.Controller;

/// <summary>Acts of admins that are shown before they are done, while others act as well.</summary>
public sealed class PlannedActsTests
{
    [Fact]
    public void What_is_shown_changes_nothing_and_is_just_what_is_done()
    {
        using TestMembers members = Of(4);
        TopicImage topic = members.Create(Nodes(1, 2, 3), partitions: 2);
        AdminPlanner acts = ActsOf(members);

        IReadOnlyList<PlannedChange> plan = members.Context.Await(() => acts.DryRunAsync(DrainAsync, CancellationToken.None)).Value;
        Assert.False(members.Broker(3).IsDraining);
        Assert.Equal(
            [
                new("node n3", "active", "draining"),
                .. Enumerable.Range(0, 2).Select(i => new PlannedChange($"replicas of {topic.Name}/{i}", "n1, n2, n3", "n1, n2, n4")),
            ],
            plan
        );

        Assert.Null(
            members.Context.Await(() =>
                acts.ApplyAsync(
                    DrainAsync,
                    changes => changes.SequenceEqual(plan) ? null : new Error(ErrorCode.PreconditionFailed, "another plan"),
                    CancellationToken.None
                )
            )
        );
        Assert.True(members.Broker(3).IsDraining);
        Assert.All(members.Topic(topic).Partitions, static partition => Assert.Equal(Nodes(1, 2, 4), partition.Target));
    }

    [Fact]
    public void An_act_that_somebody_else_was_quicker_than_is_chosen_anew()
    {
        using TestMembers members = Of(4);
        members.Create(Nodes(1, 2, 3));
        int calls = 0;
        Error? failed = members.Context.Await(() =>
            ActsOf(members)
                .ApplyAsync(
                    ports =>
                    {
                        if (++calls == 2) // the first is on the copy
                        {
                            members.Metadata.Decide(new AlterSettingsCommand(null, [new SettingChange("a", "1")]));
                        }

                        return DrainAsync(ports);
                    },
                    static _ => null,
                    CancellationToken.None
                )
        );

        Assert.Equal((4, null), (calls, failed));
        Assert.True(members.Broker(3).IsDraining);
        Assert.Equal("1", Assert.Single(members.Image.Settings).Value);
    }

    [Fact]
    public void What_is_meant_no_more_is_not_done()
    {
        using TestMembers members = Of(4);
        members.Create(Nodes(1, 2, 3));
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            members
                .Context.Await(() =>
                    ActsOf(members)
                        .ApplyAsync(DrainAsync, static _ => new Error(ErrorCode.PreconditionFailed, "another plan"), CancellationToken.None)
                )
                ?.Code
        );
        Assert.False(members.Broker(3).IsDraining);
    }

    [Fact]
    public void The_end_of_a_draining_is_shown_too()
    {
        using TestMembers members = Of(4);
        members.Create(Nodes(1, 2, 3));
        Assert.Null(
            members.Context.Await(() =>
                DrainAsync(
                    new AdminServices(members.Image, new ClusterRequests(Node(2), members[2].Metadata, members[2].Metadata), null!, null!)
                )
            )
        );

        Assert.Equal(
            [new("node n3", "draining", "active")],
            members
                .Context.Await(() =>
                    ActsOf(members)
                        .DryRunAsync(static ports => ports.Cluster.UndrainAsync(Node(3), CancellationToken.None), CancellationToken.None)
                )
                .Value
        );
    }

    private static async ValueTask<Error?> DrainAsync(AdminServices ports) =>
        await ports.Cluster.DrainAsync(Node(3), CancellationToken.None) is { IsOk: false } refused ? refused.Error : null;

    private static AdminPlanner ActsOf(TestMembers members) =>
        new(
            members[2].Metadata,
            members[2].Metadata,
            static _ => default,
            static (log, quorum) => new AdminServices(log.Image, new ClusterRequests(Node(2), log, quorum), null!, null!)
        );
}
