using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>Tenants, and whose a name is.</summary>
public sealed class TenantTests
{
    [Fact]
    public void A_name_may_have_a_tenant_before_it_that_there_is()
    {
        MetadataState state = StateAfter(Make("acme"));

        Assert.Null(state.Apply(Create(1, "acme/orders"), 10).Error);
        Assert.Null(state.Apply(Create(2, "orders"), 11).Error);
        Assert.Equal(ErrorCode.InvalidTopicName, state.Apply(Create(3, "beta/orders"), 12).Error?.Code);
        Assert.Equal(ErrorCode.InvalidTopicName, state.Apply(Create(3, "acme/orders/2"), 13).Error?.Code);
        Assert.Equal(
            ErrorCode.InvalidGroupName,
            state
                .Apply(
                    new CreateGroupCommand(Group(1), "beta/billing", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created),
                    14
                )
                .Error?.Code
        );
        Assert.Equal(
            ("acme", "default", "default"),
            (state.Image.Tenants.OwnerOf("acme/orders"), state.Image.Tenants.OwnerOf("orders"), state.Image.Tenants.OwnerOf("beta/orders"))
        );
    }

    [Fact]
    public void A_tenant_takes_no_names_and_leaves_none()
    {
        MetadataState state = StateAfter(
            new RegisterSchemaCommand("acme/orders", 0, new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), SchemaType.Avro, "\"string\"", [])
        );
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Make("acme"), 10).Error?.Code); // the subject was there first

        Assert.Null(state.Apply(Make("beta"), 11).Error);
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(Make("beta"), 12).Error?.Code);
        Assert.Null(state.Apply(Create(1, "beta/orders"), 13).Error);
        Assert.Equal(ErrorCode.PreconditionFailed, state.Apply(new AlterTenantCommand(new TenantChange.Delete("beta")), 14).Error?.Code);
        Assert.Null(state.Apply(new DeleteTopicCommand(Id(1)), 15).Error);
        Assert.Null(state.Apply(new AlterTenantCommand(new TenantChange.Delete("beta")), 16).Error);
        Assert.Equal(ErrorCode.UnknownTenant, state.Apply(new AlterTenantCommand(new TenantChange.Delete("beta")), 17).Error?.Code);
        Assert.Equal(ErrorCode.InvalidArgument, state.Apply(Make("default"), 18).Error?.Code);
        Assert.Equal(ErrorCode.InvalidArgument, state.Apply(Make("Acme"), 19).Error?.Code);
    }

    [Theory]
    [InlineData("acme", "acme/orders", true)]
    [InlineData("acme", "beta/orders", false)]
    [InlineData("acme", "orders", false)]
    [InlineData("default", "orders", true)]
    [InlineData("default", "acme/orders", false)]
    public void Roles_end_where_the_tenant_ends(string tenant, string topic, bool isAllowed)
    {
        AccessPolicy policy = new([], StateAfter(Make("acme"), Make("beta")).Image.Tenants);

        Assert.Equal(isAllowed, policy.Decide("ada", ["producer"], tenant, AccessActions.Publish, ResourceKind.Topic, topic).IsAllowed);
        Assert.Equal(
            isAllowed || tenant == "default",
            policy.Decide("ada", ["admin"], tenant, AccessActions.Delete, ResourceKind.Topic, topic).IsAllowed
        );
        Assert.Equal(
            tenant == "default",
            policy.Decide("ada", ["admin"], tenant, AccessActions.Alter, ResourceKind.Cluster, string.Empty).IsAllowed
        );
        Assert.Equal(tenant == "default", policy.IsAdmin("ada", ["admin"], tenant));
    }

    [Theory]
    [InlineData("*", "orders", true)]
    [InlineData("*", "acme/orders", false)]
    [InlineData("acme/*", "acme/orders", true)]
    [InlineData("acme/*", "orders", false)]
    [InlineData("a*", "acme/orders", false)]
    [InlineData("*/orders", "acme/orders", false)]
    public void A_pattern_stays_in_its_tenant(string pattern, string topic, bool isMeant) =>
        Assert.Equal(isMeant, TopicPattern.Selects([pattern], topic));

    [Fact]
    public void A_tenant_has_no_more_than_its_quota()
    {
        MetadataState state = StateAfter(
            Make("acme"),
            new AlterTenantCommand(
                new TenantChange.SetQuota(
                    new QuotaSubject(QuotaKind.Tenant, "acme"),
                    Quota.None.With(QuotaResource.Topics, 2).With(QuotaResource.Partitions, 4)
                )
            )
        );

        Assert.Null(state.Apply(Create(1, "acme/a", partitions: 3), 10).Error);
        Error refused = state.Apply(Create(2, "acme/b", partitions: 2), 11).Error!.Value;
        Assert.Equal(ErrorCode.QuotaExceeded, refused.Code);
        Assert.Contains("has a quota of 4 partitions and uses 3", refused.Detail, StringComparison.Ordinal);
        Assert.Null(state.Apply(Create(2, "acme/b", partitions: 1), 12).Error);
        Assert.Equal(ErrorCode.QuotaExceeded, state.Apply(Create(3, "acme/c", partitions: 1), 13).Error?.Code);
        Assert.Null(state.Apply(Create(3, "acme/a.dlq", partitions: 3), 14).Error); // dead letters always find room
        Assert.Null(state.Apply(Create(4, "c", partitions: 9), 15).Error);
        Assert.Equal(
            ErrorCode.UnknownTenant,
            state
                .Apply(
                    new AlterTenantCommand(
                        new TenantChange.SetQuota(new QuotaSubject(QuotaKind.Tenant, "beta"), Quota.None.With(QuotaResource.Topics, 1))
                    ),
                    16
                )
                .Error?.Code
        );
    }

    [Fact]
    public void A_tenant_has_no_more_open_transactions_than_its_quota()
    {
        QuotaSubject acme = new(QuotaKind.Tenant, "acme");
        MetadataState state = StateAfter(
            Make("acme"),
            new AlterTenantCommand(new TenantChange.SetQuota(acme, Quota.None.With(QuotaResource.OpenTransactions, 2)))
        );

        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.QuotaExceeded, ErrorCode.None],
            Begin(state, 10, "acme/a", "acme/b", "acme/c", "c")
        );
        Assert.Equal([ErrorCode.None, ErrorCode.QuotaExceeded], Begin(state, 11, "acme/a", "acme/c")); // who has one may begin anew
        TransactionImage first = state.Image.Transactions.Open.First();
        state.Apply(new AlterTransactionsCommand([new TransactionChange.End(first.Current, TransactionEnd.Committed)], Created), 12);
        Assert.Equal([ErrorCode.None], Begin(state, 13, "acme/c"));

        // Brokers move dead letters in transactions of their own, which find room and take none.
        state.Apply(
            new AlterTenantCommand(
                new TenantChange.SetQuota(
                    new QuotaSubject(QuotaKind.Tenant, TenantName.Default),
                    Quota.None.With(QuotaResource.OpenTransactions, 2)
                )
            ),
            14
        );
        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.QuotaExceeded, ErrorCode.None],
            Begin(state, 15, "goqueue.a", "d", "e", "goqueue.b")
        );
    }

    [Theory]
    [InlineData(QuotaKind.User, "ada")]
    [InlineData(QuotaKind.Client, "acme/importer")]
    public void Topics_count_for_who_made_them_whoever_has_them(QuotaKind kind, string name)
    {
        Creator creator = new("ada", "acme/importer");
        MetadataState state = StateAfter(
            Make("acme"),
            new AlterTenantCommand(
                new TenantChange.SetQuota(
                    new QuotaSubject(kind, name),
                    Quota.None.With(QuotaResource.Topics, 2).With(QuotaResource.Partitions, 4)
                )
            )
        );

        Assert.Null(state.Apply(Create(1, "acme/a", partitions: 3) with { Creator = creator }, 10).Error);
        Assert.Null(state.Apply(Create(2, "b", partitions: 9) with { Creator = new Creator("bob", "other") }, 11).Error);
        Error refused = state.Apply(Create(3, "c", partitions: 2) with { Creator = creator }, 12).Error!.Value;
        Assert.Equal(
            (
                ErrorCode.QuotaExceeded,
                $"{kind.ToString().ToLowerInvariant()} {name} has a quota of 4 partitions and uses 3, so this request exceeds the quota; delete unused resources, or ask an admin to raise the quota (goqueue tenant set-quota)"
            ),
            (refused.Code, refused.Detail)
        );
        Assert.Null(state.Apply(Create(3, "c", partitions: 1) with { Creator = creator }, 13).Error);
        Assert.Equal(ErrorCode.QuotaExceeded, state.Apply(Create(4, "d", partitions: 1) with { Creator = creator }, 14).Error?.Code);

        // One that is deleted makes room, and one that comes back needs it.
        Assert.Null(
            state.Apply(new DeleteTopicCommand(Id(3)) { At = Created, KeptUntil = new UnixMillis(Created.Value + 1000) }, 15).Error
        );
        Assert.Null(state.Apply(Create(4, "d", partitions: 1) with { Creator = creator }, 16).Error);
        Assert.Equal(ErrorCode.QuotaExceeded, state.Apply(new RestoreTopicCommand(Id(3), "c", Created), 17).Error?.Code);
        Assert.Equal((2, 4), state.Image.CountTopics(new QuotaSubject(kind, name)));
    }

    [Theory]
    [InlineData(QuotaKind.User, "ada")]
    [InlineData(QuotaKind.Client, "importer")]
    public void Open_transactions_count_for_who_began_them(QuotaKind kind, string name)
    {
        Creator creator = new("ada", "importer");
        MetadataState state = StateAfter(
            new AlterTenantCommand(
                new TenantChange.SetQuota(new QuotaSubject(kind, name), Quota.None.With(QuotaResource.OpenTransactions, 1))
            )
        );

        Assert.Equal([ErrorCode.None, ErrorCode.QuotaExceeded], Begin(state, 10, creator, "a", "b"));
        Assert.Equal([ErrorCode.None], Begin(state, 11, new Creator("bob", "other"), "b"));
        TransactionImage first = state.Image.Transactions.Open.First();
        state.Apply(new AlterTransactionsCommand([new TransactionChange.End(first.Current, TransactionEnd.Committed)], Created), 12);
        Assert.Equal([ErrorCode.None], Begin(state, 13, creator, "c"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_snapshot_knows_who_made_what()
    {
        Creator creator = new("ada", "importer");
        MetadataState state = LevelOneStateAfter(
            Create(1, "a") with
            {
                Creator = creator,
            },
            Create(2, "b") with
            {
                Creator = creator,
            },
            Create(3, "c"),
            new DeleteTopicCommand(Id(2)) { At = Created, KeptUntil = new UnixMillis(Created.Value + 1000) }
        );
        Begin(state, 10, creator, "t");

        byte[] snapshot = state.Snapshot();
        MetadataState read = MetadataState.ReadSnapshot(snapshot).Value;
        Assert.Equal(6, snapshot[3]);
        Assert.Equal(state.Image.ToText(), read.Image.ToText());
        Assert.Equal(snapshot, read.Snapshot());
        Assert.True(read.Image.TryGetTopic("a", out TopicImage? topic));
        Assert.Equal(creator, topic.Creator);
        Assert.Equal(creator, read.Image.Transactions.Open.Single().Creator);
        Assert.Equal(5, LevelOneStateAfter(Create(3, "c")).Snapshot()[3]); // as nodes read it that do not know of it
    }

    private static ErrorCode[] Begin(MetadataState state, long version, params string[] names) =>
        Begin(state, version, Creator.None, names);

    private static ErrorCode[] Begin(MetadataState state, long version, Creator creator, params string[] names)
    {
        AlterTransactionsCommand begin = new(
            [
                .. names.Select(name => new TransactionChange.Begin(name, TransactionImage.MinTimeoutMillis, true, string.Empty)
                {
                    Creator = creator,
                }),
            ],
            Created
        );
        return
        [
            .. Assert
                .IsType<MetadataOutcome.TransactionsAltered>(state.Apply(begin, version))
                .Results.Select(static result => result.Error.Code),
        ];
    }

    private static AlterTenantCommand Make(string tenant) => new(new TenantChange.Create(tenant, Created));
}
