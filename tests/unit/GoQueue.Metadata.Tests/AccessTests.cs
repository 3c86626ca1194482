using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>Keys and rules, and what the rules come to.</summary>
public sealed class AccessTests
{
    private const string First = "AAAAAAAAAAAA";
    private const string Second = "BBBBBBBBBBBB";

    [Fact]
    public void The_last_admin_stays_unless_it_is_meant()
    {
        MetadataState state = StateAfter(
            Alter(new AccessChange.AddKey(Key(First, "ada", "admin")), new AccessChange.AddKey(Key(Second, "bob", "producer")))
        );

        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Alter(new AccessChange.RemoveKey(First)), 10).Error?.Code);
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Alter(new AccessChange.ExpireKey(First, Created)), 11).Error?.Code);
        Assert.Null(state.Apply(Alter(new AccessChange.RemoveKey(Second)), 12).Error);
        Assert.Null(
            state
                .Apply(
                    Alter(
                        new AccessChange.AddRule(new AccessRule { Subject = AccessSubject.User("eve"), GrantedRole = "admin" }),
                        new AccessChange.RemoveKey(First)
                    ),
                    13
                )
                .Error
        );
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Alter(new AccessChange.RemoveRule(1)), 14).Error?.Code);
        Assert.Null(state.Apply(new AlterAccessCommand([new AccessChange.RemoveRule(1)], MayLeaveNoAdmin: true), 15).Error);
        Assert.Equal((0, 0), (state.Image.Access.KeyCount, state.Image.Access.RuleCount));
    }

    [Fact]
    public void A_change_is_made_as_a_whole_or_not_at_all()
    {
        MetadataState state = StateAfter(Alter(new AccessChange.AddKey(Key(First, "ada"))));

        Assert.True(state.Apply(Alter(new AccessChange.AddKey(Key(Second, "bob")), new AccessChange.RemoveRule(9)), 10).IsRefused);
        Assert.Equal(1, state.Image.Access.KeyCount);
    }

    [Fact]
    public void A_rule_keeps_its_id_and_none_is_used_twice()
    {
        AccessRule rule = Allow("a", AccessActions.Publish, "orders");
        MetadataState state = StateAfter(
            Alter(new AccessChange.AddRule(rule)),
            Alter(new AccessChange.AddRule(rule)),
            Alter(new AccessChange.RemoveRule(1)),
            Alter(new AccessChange.AddRule(rule))
        );

        Assert.Equal([2L], state.Image.Access.Rules.Select(static one => one.Id));
    }

    [Theory]
    [InlineData("a", "orders", AccessActions.Publish, true)]
    [InlineData("a", "orders", AccessActions.Describe, true)] // whoever may publish sees the topic
    [InlineData("a", "orders", AccessActions.Consume, false)]
    [InlineData("a", "Orders", AccessActions.Publish, false)]
    [InlineData("a", "orders2", AccessActions.Publish, false)]
    [InlineData("b", "orders", AccessActions.Publish, false)]
    [InlineData("a", "eu.orders", AccessActions.Consume, true)]
    [InlineData("a", "xeu.orders", AccessActions.Consume, false)] // a prefix is one
    [InlineData("a", "eu.secret", AccessActions.Consume, false)] // denied, though the prefix allows it
    [InlineData("a", "eu.secret.dlq", AccessActions.Consume, false)] // and its dead letters
    [InlineData("a", "orders.dlq", AccessActions.Publish, true)]
    [InlineData("a", "eu.*", AccessActions.Consume, false)] // a pattern that takes in what is denied
    [InlineData("a", "eu.o*", AccessActions.Consume, true)]
    [InlineData("a", "e*", AccessActions.Consume, false)]
    public void Rules_decide(string user, string topic, AccessActions action, bool isAllowed)
    {
        AccessPolicy policy = new(
            [
                Allow("a", AccessActions.Publish, "orders"),
                Allow("a", AccessActions.Consume, "eu.") with
                {
                    IsPrefix = true,
                },
                Allow("a", AccessActions.All, "eu.secret") with
                {
                    IsDenied = true,
                },
            ],
            TenantRegistry.Empty
        );

        Assert.Equal(isAllowed, policy.Decide(user, [], TenantName.Default, action, ResourceKind.Topic, topic).IsAllowed);
    }

    [Fact]
    public void Roles_are_built_in_given_by_rules_and_made_by_rules()
    {
        AccessPolicy policy = new(
            [
                new AccessRule
                {
                    Id = 1,
                    Subject = AccessSubject.User("ada"),
                    GrantedRole = "admin",
                },
                new AccessRule
                {
                    Id = 2,
                    Subject = AccessSubject.User("bob"),
                    GrantedRole = "dev",
                },
                new AccessRule
                {
                    Id = 3,
                    Subject = AccessSubject.Role("dev"),
                    Actions = AccessActions.Consume,
                    Resource = ResourceKind.Group,
                    Name = "dev",
                    IsPrefix = true,
                },
                new AccessRule
                {
                    Id = 4,
                    Subject = AccessSubject.Everyone,
                    Actions = AccessActions.All,
                    Resource = ResourceKind.Any,
                    IsPrefix = true,
                    IsDenied = true,
                },
            ],
            TenantRegistry.Empty
        );

        Assert.True(policy.Decide("ada", [], TenantName.Default, AccessActions.Delete, ResourceKind.Topic, "x").IsAllowed);
        Assert.Equal(4, policy.Decide("bob", [], TenantName.Default, AccessActions.Consume, ResourceKind.Group, "dev-1").Rule?.Id);
        Assert.True(
            AccessPolicy.BuiltIn.Decide("eve", ["producer"], TenantName.Default, AccessActions.Publish, ResourceKind.Topic, "x").IsAllowed
        );
        Assert.False(
            AccessPolicy.BuiltIn.Decide("eve", ["producer"], TenantName.Default, AccessActions.Consume, ResourceKind.Topic, "x").IsAllowed
        );
        Assert.False(
            AccessPolicy.BuiltIn.Decide("eve", ["viewer"], TenantName.Default, AccessActions.Consume, ResourceKind.Topic, "x").IsAllowed
        );
        Assert.False(
            AccessPolicy.BuiltIn.Decide("eve", [], TenantName.Default, AccessActions.Describe, ResourceKind.Cluster, "").IsAllowed
        );
    }

    private static AccessRule Allow(string user, AccessActions actions, string topic) =>
        new()
        {
            Subject = AccessSubject.User(user),
            Actions = actions,
            Resource = ResourceKind.Topic,
            Name = topic,
        };

    private static AlterAccessCommand Alter(params AccessChange[] changes) => new(changes, MayLeaveNoAdmin: false);
}
