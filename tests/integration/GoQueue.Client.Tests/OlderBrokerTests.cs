using Google.Protobuf;
using GoQueue.Client.Producing;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests;

public sealed class OlderBrokerTests
{
    private static readonly ProducerMessage Plain = new() { Value = "x"u8.ToArray(), MessageId = "a" };
    private static readonly ProducerMessage Unique = Plain with { IsUnique = true };

    [Theory]
    [InlineData(3, true)]
    [InlineData(0, true)]
    [InlineData(0, false)]
    public async Task A_cluster_at_level_3_gets_no_request_that_needs_level_4(int reported, bool mayDescribe)
    {
        await using ClientFixture fixture = await StartAsync(reported, mayDescribe, probed: ErrorCode.MalformedRequest);
        ScriptedPartition stored = fixture.Server.AddTopic("t")[0];
        GoQueueProducer producer = fixture.Producer(new ProducerOptions { BatchMessages = 1 });

        foreach (
            Func<Task> call in (Func<Task>[])
                [
                    () => producer.SendAsync("t", Unique).AsTask(),
                    () => fixture.Client.Jobs.CreateQueueAsync("queue"),
                    () => fixture.Client.Backups.DeleteAsync(new BackupsDeleteRequest { DryRun = true }),
                    () => fixture.Client.Backups.RestoreAsync(new BackupsRestoreRequest { Follow = true }),
                ]
        )
        {
            GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(call);
            Assert.Contains("needs GoQueue 0.3.0", failure.Detail, StringComparison.Ordinal);
        }

        await producer.SendAsync("t", Plain with { MaxAttempts = 2 });
        Assert.Single(stored.Values());
        Assert.Empty(fixture.Server.Calls.Intersect(["CreateTopic", "Delete", "Restore"]));
    }

    [Fact]
    public async Task A_key_without_cluster_rights_probes_a_node_of_release_0_3_once()
    {
        await using ClientFixture fixture = await StartAsync(reported: 0, mayDescribe: false, probed: ErrorCode.PermissionDenied);
        ScriptedPartition stored = fixture.Server.AddTopic("t")[0];
        GoQueueProducer producer = fixture.Producer(new ProducerOptions { BatchMessages = 1 });

        await producer.SendAsync("t", Unique);
        await producer.SendAsync("t", Unique with { MessageId = "b" });

        Assert.Equal(2, stored.End.Value);
        Assert.Single(fixture.Server.Calls, "PublishSequence");
    }

    [Fact]
    public async Task A_cluster_at_level_4_gets_no_declaration_that_needs_level_5()
    {
        await using ClientFixture fixture = await StartAsync(reported: 4, mayDescribe: true, probed: ErrorCode.None);
        ConsumerGroupDefinition[] groups =
        [
            new("g") { Merge = true },
            new("g") { Settings = new() { Observer = true } },
            new("g") { Settings = new() { JobQueue = true } },
        ];

        foreach (ConsumerGroupDefinition group in groups)
        {
            GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() => fixture.Client.Groups.DeclareAsync(group));
            Assert.Contains("needs GoQueue 0.4.0", failure.Detail, StringComparison.Ordinal);
        }

        Assert.Equal(["GetMetadata"], fixture.Server.Calls);
    }

    [Fact]
    public async Task A_cluster_at_level_4_gets_no_run_id()
    {
        await using ClientFixture fixture = await StartAsync(reported: 4, mayDescribe: true, probed: ErrorCode.None);
        GoQueueJobs jobs = fixture.Client.Jobs;
        JobHandle handle = new(jobs, "g", "t", "a") { RunId = "0000000000000001" };
        JobTarget run = JobTarget.WithIds("g", "t", "a") with { RunId = handle.RunId };

        foreach (Task call in (Task[])[handle.GetAsync(), handle.CancelAsync(), jobs.RetryAsync(run), jobs.DeadLetterAsync(run)])
        {
            Assert.Contains(
                "needs GoQueue 0.4.0",
                (await Assert.ThrowsAsync<GoQueueException>(() => call)).Detail,
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task A_cluster_at_level_5_gets_no_job_with_replace()
    {
        await using ClientFixture fixture = await StartAsync(reported: 5, mayDescribe: true, probed: ErrorCode.None);
        ScriptedPartition stored = fixture.Server.AddTopic("t")[0];
        GoQueueProducer producer = fixture.Producer(new ProducerOptions { BatchMessages = 1 });
        ProducerMessage job = Plain with { Replace = true };

        foreach (
            Task call in (Task[])
                [
                    producer.SendAsync("t", job).AsTask(),
                    producer.SendAsync("t", job.WithUniqueToken("token")).AsTask(),
                    fixture.Client.Delayed.PublishAsync("t", job, TimeSpan.FromHours(1)),
                ]
        )
        {
            Assert.Contains(
                "needs GoQueue 0.5.0",
                (await Assert.ThrowsAsync<GoQueueException>(() => call)).Detail,
                StringComparison.Ordinal
            );
        }

        Assert.Empty(stored.Values());
    }

    [Fact]
    public async Task A_running_client_notices_the_finalization()
    {
        await using ClientFixture fixture = await StartAsync(reported: 3, mayDescribe: true, probed: ErrorCode.None);
        fixture.Server.AddTopic("t");
        GoQueueProducer producer = fixture.Producer(new ProducerOptions { BatchMessages = 1 });
        await Assert.ThrowsAsync<GoQueueException>(() => producer.SendAsync("t", Unique).AsTask());

        fixture.Server.Metadata.FormatLevel = 4;
        fixture.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(0, (await producer.SendAsync("t", Unique)).Offset);
    }

    [Fact]
    public void Every_request_with_a_unique_job_or_a_result_needs_level_4()
    {
        Message unique = new()
        {
            Headers =
            {
                new Header { Key = "goqueue-unique", Value = ByteString.CopyFromUtf8("token:a") },
            },
        };
        IMessage[] requests =
        [
            new GroupsAckRequest { Result = "" },
            new PublishRequest
            {
                Messages =
                {
                    new Message { MaxAttempts = 1 },
                    unique,
                },
            },
            new DelayedPublishRequest { Messages = { new DelayedMessage { Message = unique } } },
            new SchedulesUpsertRequest { Message = unique },
        ];

        Assert.All(requests, static request => Assert.Equal(4, ClusterFeature.Of(request)?.Level));
        Assert.Null(ClusterFeature.Of(new GroupsAckRequest()));
    }

    private static async Task<ClientFixture> StartAsync(int reported, bool mayDescribe, ErrorCode probed)
    {
        ClientFixture fixture = await ClientFixture.StartAsync();
        fixture.Server.Metadata.FormatLevel = reported;
        fixture.Server.OnCall = method =>
            method switch
            {
                "GetCluster" or "Count" when !mayDescribe => ErrorCode.PermissionDenied,
                "PublishSequence" => probed,
                _ => ErrorCode.None,
            };
        return fixture;
    }
}
