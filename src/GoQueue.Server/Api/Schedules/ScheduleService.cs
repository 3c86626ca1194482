using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schedules;

/// <summary><c>goqueue.v1.Schedules</c> over gRPC. Each call translates and asks the broker.</summary>
internal sealed class ScheduleService(BrokerPorts broker, TimeProvider time) : V1.Schedules.SchedulesBase
{
    [Needs(AccessActions.Publish, ResourceKind.Topic)]
    public override async Task<V1.SchedulesCreateResponse> Create(V1.SchedulesCreateRequest request, ServerCallContext context)
    {
        TopicImage topic = broker.Describe(request.Topic).OrRefuse();
        PartitionIndex? partition = request.HasPartition ? PartitionLookup.Find(broker, request.Topic, request.Partition).OrRefuse().Partition.Partition : null;
        using RecordBatchBuilder builder = new();
        byte[] message = MessageConversion.Encode(builder, request.Message ?? new V1.Message(), topic, UnixMillis.From(time)).ToArray();
        ScheduleDescription schedule = (await broker.Schedules.By(context.GetHttpContext().Caller().Author).CreateAsync(topic, request.Name, RuleOf(request.Rule), partition, message, context.CancellationToken)).OrRefuse();
        return new V1.SchedulesCreateResponse { Schedule = ToWire(topic, schedule) };
    }

    [Needs(AccessActions.Publish, ResourceKind.Topic)]
    public override async Task<V1.SchedulesListResponse> List(V1.SchedulesListRequest request, ServerCallContext context)
    {
        TopicImage topic = broker.Describe(request.Topic).OrRefuse();
        return new V1.SchedulesListResponse { Schedules = { (await broker.Schedules.ListAsync(topic, context.CancellationToken)).OrRefuse().Select(schedule => ToWire(topic, schedule)) } };
    }

    [Needs(AccessActions.Publish, ResourceKind.Topic)]
    public override async Task<V1.SchedulesGetResponse> Get(V1.SchedulesGetRequest request, ServerCallContext context)
    {
        TopicImage topic = broker.Describe(request.Topic).OrRefuse();
        ScheduleDescription schedule = (await broker.Schedules.GetAsync(topic, request.Name, context.CancellationToken)).OrRefuse();
        return new V1.SchedulesGetResponse
        {
            Schedule = ToWire(topic, schedule),
            RunsMs = { broker.Schedules.Preview(schedule.Rule, schedule.NextRun, RunsOf(request.MaxRuns, least: 0)).OrRefuse().Select(static run => run.Value) },
        };
    }

    [Needs(AccessActions.Publish, ResourceKind.Topic)]
    public override Task<V1.SchedulesDeleteResponse> Delete(V1.SchedulesDeleteRequest request, ServerCallContext context) => ScheduleDeletion.DeleteAsync(broker, request, context.CancellationToken).AnswerAsync();

    [NeedsNoRight]
    public override Task<V1.SchedulesPreviewResponse> Preview(V1.SchedulesPreviewRequest request, ServerCallContext context) => Task.FromResult(new V1.SchedulesPreviewResponse
    {
        RunsMs = { broker.Schedules.Preview(RuleOf(request.Rule), null, RunsOf(request.MaxRuns, least: 1)).OrRefuse().Select(static run => run.Value) },
    });

    private static int RunsOf(int asked, int least) =>
        asked >= least && asked <= ScheduleEndpoints.MaxRuns ? asked : throw Refusal.Of(ErrorCode.InvalidArgument,
            $"max_runs must be {least} to {ScheduleEndpoints.MaxRuns}");

    private static ScheduleRule RuleOf(V1.ScheduleRule? rule) => rule is null ? new ScheduleRule()
        : rule.StartAtMs < 0 || rule.StartAtMs > DeliveryTimes.Latest.Value ? throw Refusal.Of(ErrorCode.InvalidArgument,
            $"{rule.StartAtMs} ms is not a time between the years 1970 and 9999")
        : new ScheduleRule { EveryMillis = rule.EveryMs, Cron = rule.Cron, TimeZone = rule.TimeZone, StartAt = rule.StartAtMs == 0 ? UnixMillis.None : new UnixMillis(rule.StartAtMs) };

    private static V1.Schedule ToWire(TopicImage topic, ScheduleDescription schedule)
    {
        ScheduleRule rule = schedule.Rule;
        return new V1.Schedule
        {
            Topic = topic.Name,
            Name = schedule.Name,
            Partition = schedule.Partition.Value,
            Rule = new V1.ScheduleRule { EveryMs = rule.EveryMillis, Cron = rule.Cron, TimeZone = rule.TimeZone, StartAtMs = Math.Max(0, rule.StartAt.Value) },
            NextRunMs = schedule.NextRun.Value,
            Producer = schedule.Producer ?? string.Empty,
            Message = schedule.Batch.IsEmpty ? null : MessageConversion.ToWire(schedule.Batch.Span),
        };
    }
}
