using System.Net;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Configuration;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>A node that cannot reach the quorum may have missed a revocation.</summary>
public sealed class FreshnessTests
{
    [Fact]
    public async Task A_confirmation_lasts_for_the_maximum_staleness_and_is_renewed_when_the_quorum_returns()
    {
        FakeTimeProvider time = new();
        AccessFreshness freshness = new(new AccessOptions { IsOn = true, MaxStaleness = TimeSpan.FromSeconds(30) }, time);
        bool[] isReachable = [true];
        Func<CancellationToken, Task> loop = freshness.Watch(Quorum(() => Volatile.Read(ref isReachable[0])))!;
        Assert.NotNull(freshness.Check());

        using CancellationTokenSource stop = new();
        Task running = loop(stop.Token);
        Volatile.Write(ref isReachable[0], false);
        time.Advance(TimeSpan.FromSeconds(29));
        Assert.Null(freshness.Check());
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(ErrorCode.ShuttingDown, freshness.Check()?.Code);

        Volatile.Write(ref isReachable[0], true);
        await Testing.Eventually.TrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
                return freshness.Check() is null;
            },
            "the quorum confirms the metadata"
        );
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_node_with_unconfirmed_ACLs_serves_only_its_own_admin_key_and_cluster_descriptions()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        string key = await node.CreateKeyAsync("ada", "admin");
        using KafkaWire kafka = await node.ConnectKafkaAsync("PLAIN", key);
        Assert.True(await kafka.IsServedAsync());

        Assert.NotNull(node.Node.Host.Services.GetRequiredService<AccessFreshness>().Watch(Quorum(static () => false)));

        Assert.Equal("SHUTTING_DOWN", (await node.SendAsync(key, "GET", "/v1/topics/orders/partitions/0/messages")).Code);
        Assert.Equal("SHUTTING_DOWN", (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", """{"value":"x"}""")).Code);
        Assert.Equal("SHUTTING_DOWN", (await node.SendAsync(key, "GET", "/v1/admin/keys")).Code);
        Assert.False(await kafka.IsServedAsync());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await node.SendAsync(null, "GET", "/ready")).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(key, "GET", "/v1/admin/cluster")).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(node.AdminKey, "GET", "/v1/admin/keys")).Status);
    }

    [Theory]
    [InlineData("POST", "/v1/admin/keys", """{"user":"eve","roles":["admin"]}""")]
    [InlineData("PUT", "/v1/schedules/orders/daily", """{"cron":"0 0 * * *","value":"x"}""")]
    [InlineData("DELETE", "/v1/topics/orders/delayed/0/0", null)]
    [Trait("Speed", "Slow")]
    public async Task An_administrative_change_needs_a_confirmation_of_its_own(string method, string path, string? body)
    {
        await using SecureNode node = await SecureNode.StartAsync(static broker => broker with { Offsets = new Unconfirmed() });

        Assert.Equal("METADATA_UNAVAILABLE", (await node.SendAsync(node.AdminKey, method, path, body)).Code);
    }

    internal static IMetadataQuorum Quorum(Func<bool> isReachable) =>
        new FoundingMembers(Member("n1"), Member("n2"), Member("n3"))
        {
            Read = () => isReachable() ? 1L : new Error(ErrorCode.MetadataUnavailable, "no quorum"),
        };

    private static QuorumMember Member(string node) => new(new NodeId(node), Guid.NewGuid(), "127.0.0.1", 1);

    private sealed class Unconfirmed : IOffsetRequests
    {
        public ValueTask<Error?> CatchUpAsync(CancellationToken cancellationToken) =>
            new(new Error(ErrorCode.MetadataUnavailable, "no quorum"));

        public ValueTask<Error> CommitAsync(OffsetCommit commit, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<Result<IReadOnlyList<FetchedOffset>>> FetchAsync(
            string group,
            IReadOnlyList<TopicPartition>? partitions,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException();

        public ValueTask<Result<IReadOnlySet<TopicId>>> DeleteAsync(
            string group,
            IReadOnlyList<TopicPartition> partitions,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException();
    }
}
