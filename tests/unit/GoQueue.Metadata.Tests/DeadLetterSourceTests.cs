using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>The ACLs of a topic follow its messages through dead-letter topics.</summary>
public sealed class DeadLetterSourceTests
{
    private static readonly AddDeadLetterSourceCommand Salaries = new(Id(1), "salaries");

    private static readonly DeclareGroupCommand Declaration = new(
        new CreateGroupCommand(Group(1), "payroll", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created),
        0,
        new GroupSettings { Topics = ["sal*"], DeadLetterTopic = "shared.dlq" }
    );

    [Theory]
    [InlineData("shared.dlq", false)]
    [InlineData("shared.dlq.dlq", false)]
    [InlineData("salaries.dlq.dlq", false)]
    [InlineData("sh*.dlq", false)]
    [InlineData("salaries.*.dlq", false)]
    [InlineData("other.dlq", true)]
    [InlineData("shared", true)]
    public void A_deny_ACL_covers_every_topic_downstream(string topic, bool isAllowed)
    {
        AccessRule deny = Rule(AccessActions.Consume, "salaries") with { IsDenied = true };
        AccessPolicy policy = AccessPolicy.Of(StateAfter(Create(1, "shared.dlq"), Salaries, Add(deny)).Image);

        Assert.Equal(isAllowed, policy.Decide("ada", ["consumer"], "default", AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed);
        Assert.Equal(isAllowed, policy.EscapesDenyRule("salaries", topic));
    }

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    [InlineData(false, false, true)]
    public void A_prefix_ACL_allows_reading_a_named_dead_letter_topic_only_with_its_sources(bool isPrefix, bool readsSource, bool isAllowed)
    {
        AccessRule deadLetters = Rule(AccessActions.Consume, isPrefix ? "sh" : "shared.dlq") with { IsPrefix = isPrefix };
        AccessRule source = Rule(AccessActions.Consume, readsSource ? "salaries" : "other");
        AccessPolicy policy = AccessPolicy.Of(StateAfter(Create(1, "shared.dlq"), Salaries, Add(deadLetters), Add(source)).Image);

        Assert.Equal(isAllowed, policy.Decide("ada", [], "default", AccessActions.Consume, ResourceKind.Topic, "shared.dlq").IsAllowed);
    }

    [Theory]
    [InlineData("shared", "other", "shared.dlq", false)]
    [InlineData("shared", "salaries", "shared.dlq", true)]
    [InlineData("shared", "shared.dlq", "shared.dlq", true)]
    [InlineData("shared.dlq", "other", "shared.dlq.dlq", false)]
    public void An_ACL_of_one_source_does_not_allow_reading_the_dead_letters_of_another(
        string one,
        string other,
        string topic,
        bool isAllowed
    )
    {
        AlterAccessCommand[] rules = [Add(Rule(AccessActions.Consume, one)), Add(Rule(AccessActions.Consume, other))];
        AccessPolicy policy = AccessPolicy.Of(StateAfter([Create(1, "shared.dlq"), Salaries, .. rules]).Image);

        Assert.Equal(isAllowed, policy.Decide("ada", [], "default", AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed);
    }

    [Fact]
    public void Publishing_to_a_named_dead_letter_topic_needs_the_permission_on_its_sources()
    {
        MetadataState state = StateAfter(Create(1, "shared.dlq"), Add(Rule(AccessActions.Publish, "shared")));
        Assert.True(MayPublish());

        state.Apply(Salaries, 10);
        Assert.False(MayPublish());

        state.Apply(Add(Rule(AccessActions.Publish, "salaries")), 11);
        Assert.True(MayPublish());

        bool MayPublish() =>
            AccessPolicy.Of(state.Image).Decide("ada", [], "default", AccessActions.Publish, ResourceKind.Topic, "shared.dlq").IsAllowed;
    }

    [Fact]
    public void Declared_topics_are_sources_from_level_three_and_in_any_order_of_creation()
    {
        MetadataState old = LevelOneStateAfter(Create(1, "shared.dlq"), Declaration);
        Assert.Empty(old.Image.DeadLetterSources.Of("shared.dlq"));
        old.Apply(new RaiseLevelCommand(FormatLevel.Three), 10);

        Assert.All(
            [old, StateAfter(Declaration, Create(1, "shared.dlq")), StateAfter(Create(1, "shared.dlq"), Declaration)],
            static state => Assert.True(state.Image.DeadLetterSources.Contains("shared.dlq", "salaries"))
        );
        Assert.Equal(FormatLevel.Three, CommandLevel.Of(Salaries));
    }

    [Fact]
    public void Sources_survive_a_snapshot_and_end_with_the_permanent_deletion_of_the_topic()
    {
        Assert.Equal(Salaries, MetadataCommandCodec.Decode(Encoded(Salaries)).Value);
        MetadataState written = StateAfter(
            Create(1, "shared.dlq"),
            Salaries,
            new DeleteTopicCommand(Id(1)) { At = Created, KeptUntil = new UnixMillis(Created.Value + 1) }
        );

        MetadataState read = MetadataState.ReadSnapshot(written.Snapshot()).Value;

        Assert.Equal(written.Snapshot(), read.Snapshot());
        Assert.Equal(["salaries"], read.Image.DeadLetterSources.Of("shared.dlq"));
        read.Apply(new DeleteTopicCommand(Id(1)), 10);
        Assert.Empty(read.Image.DeadLetterSources.Of("shared.dlq"));
    }

    [Theory]
    [InlineData("second.dlq")]
    [InlineData("shared.dlq.dlq")]
    public void Sources_last_while_a_dead_letter_topic_downstream_exists(string downstream)
    {
        MetadataState state = StateAfter(
            Create(1, "shared.dlq"),
            Create(2, downstream),
            Salaries,
            new AddDeadLetterSourceCommand(Id(2), "shared.dlq"),
            Add(Rule(AccessActions.Consume, "salaries") with { IsDenied = true }),
            new DeleteTopicCommand(Id(1))
        );
        AccessPolicy policy = AccessPolicy.Of(state.Image);

        Assert.False(policy.Decide("ada", ["consumer"], "default", AccessActions.Consume, ResourceKind.Topic, downstream).IsAllowed);
        state.Apply(new DeleteTopicCommand(Id(2)), 20);
        Assert.Empty(state.Image.DeadLetterSources.Of("shared.dlq"));
    }

    [Fact]
    public void Too_many_sources_become_a_pattern()
    {
        IEnumerable<MetadataCommand> added = Enumerable
            .Range(0, DeadLetterSources.MaxPerTopic + 1)
            .Select(static i => Salaries with { Source = $"t{i}" });

        Assert.Equal(["*", "*.dlq"], StateAfter([Create(1, "shared.dlq"), .. added]).Image.DeadLetterSources.Of("shared.dlq"));
    }

    [Theory]
    [InlineData("shared.dlq", 1)]
    [InlineData("queue", 0)]
    public void A_restore_copies_the_denials_of_former_sources_to_a_dead_letter_topic_but_not_to_a_queue(string topic, int copies)
    {
        AccessRule deny = Rule(AccessActions.All, "salaries") with { IsDenied = true };
        MetadataImage image = StateAfter(Create(1, topic), Salaries, Add(deny)).Image;

        Assert.Equal(["salaries"], image.DeadLetterSources.Of(topic));
        Assert.Equal(copies, RestoredAccess.DenialsOfFormerSources(image).Count());
    }

    private static AlterAccessCommand Add(AccessRule rule) => new([new AccessChange.AddRule(rule)], MayLeaveNoAdmin: true);

    private static AccessRule Rule(AccessActions actions, string topic) =>
        new()
        {
            Subject = AccessSubject.User("ada"),
            Actions = actions,
            Resource = ResourceKind.Topic,
            Name = topic,
        };
}
