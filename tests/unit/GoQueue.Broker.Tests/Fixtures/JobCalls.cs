using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Shortcuts for the jobs of a group, by default <c>billing</c>, in the topic <c>orders</c>.</summary>
internal static class JobCalls
{
    public static async Task<JobCounts> CountJobsAsync(this BrokerApi api, string group = "billing") =>
        (await api.Jobs.CountAsync(group, api.Topics.Describe("orders").Require(), countsDead: true, default)).Require();

    /// <summary>Returns the jobs of all pages.</summary>
    public static async Task<List<Job>> ListJobsAsync(
        this BrokerApi api,
        JobSelection selection,
        string group = "billing",
        string topic = "orders"
    )
    {
        List<Job> jobs = [];
        do
        {
            JobPage page = (await api.Jobs.ListAsync(group, [api.Topics.Describe(topic).Require()], selection, default)).Require();
            Assert.InRange(page.Jobs.Count, 0, selection.MaxJobs);
            jobs.AddRange(page.Jobs);
            selection = selection with { PageToken = page.NextToken };
        } while (selection.PageToken is not null);

        return jobs;
    }

    public static Task<List<Job>> ListJobsAsync(this BrokerApi api, JobState state) => api.ListJobsAsync(new JobSelection(state, 2));

    public static async Task<string> JobValuesAsync(this BrokerApi api, JobState state) =>
        string.Join(' ', (await api.ListJobsAsync(state)).Select(ValueOf));

    public static string ValueOf(Job job) => Encoding.UTF8.GetString(job.Message!.Value!.Value.Span);

    /// <summary>Acts on one job of partition 0.</summary>
    public static async Task<JobResult> ActAsync(this BrokerApi api, JobAction action, long offset) =>
        Assert.Single(
            await api.ActAsync(
                new JobActionRequest("billing", "orders", action) { Positions = [(new PartitionIndex(0), new Offset(offset))] }
            )
        );

    public static async Task<JobResult> ActAsync(this BrokerApi api, JobAction action, string messageId) =>
        Assert.Single(await api.ActAsync(new JobActionRequest("billing", "orders", action) { MessageIds = [messageId] }));

    public static async Task<IReadOnlyList<JobResult>> ActAsync(this BrokerApi api, JobActionRequest request)
    {
        IReadOnlyList<JobResult> results = (await api.Jobs.ApplyAsync(request, default)).Require().Results;
        Assert.All(results, static result => Assert.True(result.Error.Code == ErrorCode.None, result.Error.ToString()));
        return results;
    }

    /// <summary>Acts on one job while the clock runs, because the request can wait for an open transaction. The result can have an error.</summary>
    public static async Task<JobResult> TryActAsync(this TestBroker broker, JobActionRequest request)
    {
        JobResult? result = null;
        await broker.WhileTimePassesAsync(async () =>
            result = Assert.Single((await broker.Api.Jobs.ApplyAsync(request, default)).Require().Results)
        );
        return result!;
    }

    public static JobActionRequest At(JobAction action, long offset) =>
        new("billing", "orders", action) { Positions = [(new PartitionIndex(0), new Offset(offset))] };

    public static JobActionRequest WithId(JobAction action, string id, string group = "billing") =>
        new(group, "orders", action) { MessageIds = [id] };

    public static (JobState State, bool IsChanged) Outcome(this JobResult result) => (result.Job.State, result.IsChanged);

    /// <summary>Publishes a delayed message and returns its offset.</summary>
    public static async Task<long> DelayAsync(
        this TestBroker broker,
        TopicPartition partition,
        string value,
        TimeSpan delay,
        string id = ""
    )
    {
        using SharedBuffer batch = Batches.WithIds($"{id}={value}");
        DelayedMessage message = new(
            new UnixMillis(UnixMillis.From(broker.Time).Value + (long)delay.TotalMilliseconds),
            batch.Span.ToArray()
        )
        {
            Id = id.Length > 0 ? IdHash.Of(Encoding.UTF8.GetBytes(id)) : IdHash.None,
        };
        PublishReceipt receipt = await broker.Delayed.ScheduleAsync(partition, [message]);
        Assert.True(receipt.IsOk, receipt.Error.ToString());
        return receipt.BaseOffset.Value;
    }

    /// <summary>Polls while the clock runs in small steps, until a message arrives.</summary>
    public static async Task<IReadOnlyList<Delivered>> PollSoonAsync(this TestBroker broker, Worker worker)
    {
        IReadOnlyList<Delivered> found = [];
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(50));
                return (found = await worker.PollAsync(visibility: TimeSpan.FromHours(10))).Count > 0;
            },
            "a message arrives"
        );
        return found;
    }
}
