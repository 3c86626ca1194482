using GoQueue.Broker.Planning;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Tests.Quotas;

/// <summary>Fills the real cluster-wide limits from one tenant, and checks that another tenant can still work.</summary>
public sealed class SharedLimitTests
{
    private static readonly UnixMillis Now = new(1);

    private readonly SharedUsage usage = new(TimeProvider.System);
    private readonly TenantShareLog log;

    public SharedLimitTests()
    {
        MetadataState state = new();
        state.Apply(new AlterTenantCommand(new TenantChange.Create("acme", Now)), 0);
        state.Apply(new AlterTenantCommand(new TenantChange.Create("beta", Now)), 1);
        log = new TenantShareLog(new DryRunMetadataLog(state.Image), usage);
    }

    [Theory]
    [InlineData("acme/", 0.5)]
    [InlineData("", 0.9)]
    public async Task A_tenant_at_its_share_of_offsets_keeps_committing_and_so_do_the_others(string prefix, double share)
    {
        TopicId topic = new(Guid.NewGuid());
        IReadOnlyList<PartitionImage> partitions = PartitionLayout.Equal(100, new NodeId("n1"));
        Assert.Null((await ProposeAsync(new CreateTopicCommand(topic, "t", TopicSettings.Default, partitions, Now))).Error);
        OffsetChange first = await CommitOfAsync(prefix + "first");
        OffsetChange next = first;
        Assert.Empty(usage.Warnings(log.Image));
        for (int i = 0; await CommitAsync(next) is [ErrorCode.None]; i++)
        {
            next = await CommitOfAsync($"{prefix}g{i}");
        }

        Assert.InRange(log.Image.Offsets.Bytes / (double)OffsetRegistry.MaxBytes, share - 0.01, share);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.QuotaExceeded, ErrorCode.None],
            await CommitAsync(first, next, await CommitOfAsync("beta/g"))
        );
        Assert.Contains("kafka-offset-bytes", Assert.Single(usage.Warnings(log.Image)), StringComparison.Ordinal);

        async Task<OffsetChange> CommitOfAsync(string group) =>
            new(
                OffsetChangeKind.Commit,
                Assert.IsType<MetadataOutcome.GroupChanged>(await CreateGroupAsync(group)).Group.Id,
                [
                    .. partitions.Select(one => new StoredOffset(
                        new TopicPartition(topic, one.Index),
                        Offset.Zero,
                        -1,
                        new string('m', 4096)
                    )),
                ]
            );

        async Task<ErrorCode[]> CommitAsync(params OffsetChange[] changes) =>
            [
                .. Assert
                    .IsType<MetadataOutcome.OffsetsAltered>(await ProposeAsync(new AlterOffsetsCommand(changes)))
                    .Errors.Select(static error => error.Code),
            ];
    }

    [Fact]
    public async Task A_tenant_gets_half_of_the_groups()
    {
        int created = 0;
        while (!(await CreateGroupAsync($"acme/g{created}")).IsRefused)
        {
            created++;
        }

        Assert.Equal(SharedResource.Groups.Capacity / 2, created);
        Assert.Null((await CreateGroupAsync("beta/g")).Error);
    }

    [Fact]
    public async Task A_tenant_opens_half_of_the_transactions_and_evicts_only_its_own_idle_ids()
    {
        await BeginAsync("beta/idle", 1, isOpened: false);
        for (int batch = 0; batch < 102; batch++)
        {
            await BeginAsync($"acme/{batch}", 1000, isOpened: batch < 51);
        }

        Assert.Equal(TransactionRegistry.MaxCount / 2, log.Image.Transactions.OpenCount);
        Assert.True(log.Image.Transactions.TryGet("beta/idle-0", out _));
        Assert.False(log.Image.Transactions.TryGet("acme/51-0", out _));
        await BeginAsync("beta/open", 1, isOpened: true);
        Assert.Contains(log.Image.Transactions.Open, static transaction => transaction.Name == "beta/open-0");

        Task BeginAsync(string prefix, int count, bool isOpened) =>
            ProposeAsync(
                new AlterTransactionsCommand(
                    [
                        .. Enumerable
                            .Range(0, count)
                            .Select(i => new TransactionChange.Begin($"{prefix}-{i}", 60_000, isOpened, string.Empty)),
                    ],
                    Now
                )
            );
    }

    private Task<MetadataOutcome> CreateGroupAsync(string name) =>
        ProposeAsync(
            new CreateGroupCommand(new GroupId(Guid.NewGuid()), name, GroupType.Exclusive, Assignor.Sticky, GroupStart.Earliest, Now)
        );

    private async Task<MetadataOutcome> ProposeAsync(MetadataCommand command) =>
        (await log.ProposeAsync(command, CancellationToken.None)).Value;
}
