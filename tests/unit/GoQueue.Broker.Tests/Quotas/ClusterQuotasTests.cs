using GoQueue.Broker.Quotas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Quotas;

/// <summary>Three nodes, and one limit for all of them. What is asked for costs minutes, so that counts decide and not the time.</summary>
public sealed class ClusterQuotasTests
{
    private static readonly QuotaSubject Importer = new(QuotaKind.Client, "importer");
    private static readonly QuotaSubject Default = new(QuotaKind.Tenant, TenantName.Default);

    [Fact]
    public async Task A_rate_is_used_up_for_all_nodes_and_again_once_after_the_one_that_counts_is_lost()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await LimitAsync(cluster, Importer, QuotaResource.ReadRate, 1);
        Assert.Equal(1, await TakeAsync(cluster, "n1", "n2", "n3", "n1", "n2", "n3"));

        NodeId home = cluster["n1"].Broker.Services.Quotas.HomeOf(cluster.Metadata.Image, Importer);
        string[] rest = [.. ((string[])["n1", "n2", "n3"]).Where(node => node != home.Value)];
        await cluster.DecideAsync(new AlterBrokerCommand(home, cluster.BrokerOf(home).Epoch, BrokerChange.Fence));

        Assert.Equal(1, await TakeAsync(cluster, [.. rest, .. rest]));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Connections_are_counted_over_all_nodes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await LimitAsync(cluster, Importer, QuotaResource.Connections, 4);
        Dictionary<string, int> open = new(StringComparer.Ordinal)
        {
            ["n1"] = 0,
            ["n2"] = 0,
            ["n3"] = 0,
        };
        using CancellationTokenSource stopping = new();
        Task[] rounds =
        [
            .. open.Keys.Select(node =>
                cluster[node]
                    .Broker.Services.Quotas.RunAsync(() => new Dictionary<QuotaSubject, int> { [Importer] = open[node] }, stopping.Token)
            ),
        ];

        List<string> refused = [];
        foreach (string node in (string[])["n1", "n2", "n3", "n1", "n2", "n3"])
        {
            open[node]++;
            if (await cluster[node].Broker.Services.Quotas.ConnectAsync([Importer], CancellationToken.None) is { } error)
            {
                refused.Add(error.Detail);
                open[node]--;
                await cluster[node].Broker.Services.Quotas.ConnectAsync([Importer], CancellationToken.None);
            }
        }

        Assert.Equal(2, refused.Count);
        Assert.All(refused, static why =>
            Assert.StartsWith(
                "client importer has a quota of 4 connections and uses 4, so this request exceeds the quota; close or share connections",
                why,
                StringComparison.Ordinal
            )
        );
        await Eventually.TrueAsync(
            () => open.Keys.All(node => cluster[node].Broker.Services.Quotas.UsedBy(Importer, QuotaResource.Connections) == 4),
            "every node knows how many there are"
        );
        await stopping.CancelAsync();
        await Task.WhenAll(rounds);
    }

    [Theory]
    [InlineData(QuotaKind.Tenant, TenantName.Default)]
    [InlineData(QuotaKind.User, "ada")]
    [InlineData(QuotaKind.Client, "importer")]
    [Trait("Speed", "Slow")]
    public async Task Nothing_more_is_stored_for_who_has_as_much_as_he_may(QuotaKind kind, string name)
    {
        QuotaSubject holder = new(kind, name);
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        Assert.Equal(ErrorCode.None, (await PublishAsync(cluster)).Code);
        using CancellationTokenSource stopping = new();
        Task[] rounds =
        [
            .. ((string[])["n1", "n2", "n3"]).Select(node =>
                cluster[node].Broker.Services.Quotas.RunAsync(static () => new Dictionary<QuotaSubject, int>(), stopping.Token)
            ),
        ];

        await LimitAsync(cluster, holder, QuotaResource.StoredBytes, 1);
        Error refused = default;
        await Eventually.TrueAsync(async () => (refused = await PublishAsync(cluster)).Code != ErrorCode.None, "there is no room left");
        Assert.Equal(ErrorCode.QuotaExceeded, refused.Code);
        Assert.Contains($"{holder} has a quota of 1 stored bytes", refused.Detail, StringComparison.Ordinal);

        await LimitAsync(cluster, holder, QuotaResource.StoredBytes, 1L << 40);
        await Eventually.TrueAsync(async () => (await PublishAsync(cluster)).Code == ErrorCode.None, "there is room again");
        await stopping.CancelAsync();
        await Task.WhenAll(rounds);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_node_names_the_pending_message_that_fills_a_storage_quota()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { ReplicationFactor = 3, KeepUnsettled = true });
        await cluster.Leader.Broker.Api.GroupAdmin.DeclareAsync(new GroupSettings { Topics = ["*"] });
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of("pending"))).IsOk);
        using CancellationTokenSource stopping = new();
        ClusterQuotas[] nodes = [.. ((string[])["n1", "n2", "n3"]).Select(node => cluster[node].Broker.Services.Quotas)];
        Task[] rounds = [.. nodes.Select(node => node.RunAsync(static () => new Dictionary<QuotaSubject, int>(), stopping.Token))];

        await LimitAsync(cluster, Default, QuotaResource.StoredBytes, 1);

        foreach (ClusterQuotas node in nodes)
        {
            await Eventually.TrueAsync(
                async () => await node.ListWarningsAsync(default) is [var warning] && NamesJob(warning),
                "health warns"
            );
        }

        await Eventually.TrueAsync(async () => NamesJob($"{(await PublishAsync(cluster)).Detail}"), "the error names the job");
        await stopping.CancelAsync();
        await Task.WhenAll(rounds);

        static bool NamesJob(string text) =>
            text.Contains("`goqueue job cancel billing ", StringComparison.Ordinal)
            && text.EndsWith("--delete-settled-after 0s`", StringComparison.Ordinal);
    }

    private static Task LimitAsync(TestCluster cluster, QuotaSubject subject, QuotaResource resource, long limit) =>
        cluster.DecideAsync(new AlterTenantCommand(new TenantChange.SetQuota(subject, Quota.None.With(resource, limit))));

    /// <summary>How many of them are let through.</summary>
    private static async Task<int> TakeAsync(TestCluster cluster, params string[] nodes)
    {
        int taken = 0;
        foreach (string node in nodes)
        {
            taken += (
                await cluster[node]
                    .Broker.Services.Quotas.TakeAsync([Default, Importer], QuotaResource.ReadRate, 1000, CancellationToken.None)
            ).IsOk
                ? 1
                : 0;
        }

        return taken;
    }

    private static async Task<Error> PublishAsync(TestCluster cluster) =>
        (
            await cluster.Leader.Broker.Api.Partitions.PublishAsync(
                new Operations.PublishRequest(cluster.Partition, Batches.Of("a"), Operations.Acks.Leader)
            )
        ).Error;
}
