using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Work that is in flight when the cluster freezes.</summary>
public sealed class FreezeRaceTests
{
    [Fact]
    public async Task The_final_backup_includes_a_deletion_that_awaits_a_follower()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(store: new BackupSite());
        await cluster.CreateAsync();
        IPartitionRequests leader = cluster.Leader.Broker.Api.Partitions;
        Assert.True((await leader.PublishAsync(new PublishRequest(cluster.Partition, Batches.Of("purged", "kept"), Acks.All))).IsOk);
        cluster.Network.Cut(cluster["n3"].Id);
        Task<Result<Offset>> deletion = leader.DeleteMessagesAsync(cluster.Partition, new Offset(1), default).AsTask();
        await Eventually.TrueAsync(() => cluster.Leader.Broker.Replicas.Single().Status.PromisedStart.Value == 1, "the deletion has begun");
        CopyCall call = new(CopyStep.Drain, string.Empty, new Generation(1, Guid.NewGuid()), 1, PartitionCopy.Empty(cluster.Partition));
        PartitionOperation drain = new(OperationKind.CopyPartition, call.Encode());

        using OperationReply early = await leader.OperateAsync(cluster.Partition, drain, default);
        cluster.Network.Heal(cluster["n3"].Id);
        (await deletion).Require();
        using OperationReply retried = await leader.OperateAsync(cluster.Partition, drain, default);

        Assert.Equal(ErrorCode.OffsetNotAvailable, early.Error.Code);
        Assert.Equal(new Offset(1), CopyCall.Read(retried.Body.Span).Require().Copy.Head.LogStart);
    }

    [Fact]
    public async Task A_redrive_that_cannot_store_its_result_backs_off()
    {
        await using TestBroker broker = new BackupSite().Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("dead"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());
        Redrive job = (await broker.Redrives.PlanAsync("orders.dlq", new RedriveChoice(), "test", static _ => true, default)).Require();
        (await broker.Redrives.StartAsync(job.Id, default)).Require();
        using CancellationTokenSource stop = new();
        List<DateTimeOffset> attempts = [];

        Task running = Task.Run(() => broker.RedriveAsync(FreezeAndDeny, stop.Token));
        await BackupSite.UntilAsync(broker, () => running.IsCompleted);

        Assert.InRange(attempts[2] - attempts[0], TimeSpan.FromSeconds(2), TimeSpan.MaxValue);

        Error? FreezeAndDeny(Redrive redrive)
        {
            if (attempts.Count == 0)
            {
                BackupSite.RunAsync(broker, BackupJobKind.Freeze, string.Empty).GetAwaiter().GetResult().Require();
            }

            attempts.Add(broker.Time.GetUtcNow());
            if (attempts.Count == 3)
            {
                stop.Cancel();
            }

            return new Error(ErrorCode.PermissionDenied, "the ACL was removed");
        }
    }
}
