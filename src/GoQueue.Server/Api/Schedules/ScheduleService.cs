using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The handlers of the calls for recurring schedules.</summary>
internal sealed class ScheduleService(BrokerPorts broker, Authorizer access, TimeProvider time)
{
    public async ValueTask<Result<V1.SchedulesCreateResponse>> CreateAsync(
        V1.SchedulesCreateRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        PartitionIndex? partition = request.HasPartition ? PartitionOf(topic, request.Partition) : null;
        byte[] message = Encode(topic, request.Message);
        ScheduleDescription schedule = (
            await broker
                .Api.Schedules.By(ScheduleAccess.AuthorOf(http.Caller(), topic.Name))
                .CreateAsync(topic, request.Name, RuleOf(request.Rule), partition, message, cancellationToken)
        ).OrThrowRpc();
        return new V1.SchedulesCreateResponse { Schedule = ToWire(topic, schedule) };
    }

    public async ValueTask<Result<V1.SchedulesUpsertResponse>> UpsertAsync(
        V1.SchedulesUpsertRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        PartitionIndex? partition = request.HasPartition ? PartitionOf(topic, request.Partition) : null;
        byte[] message = Encode(topic, request.Message);
        ScheduleDescription schedule = (
            await broker
                .Api.Schedules.By(ScheduleAccess.AuthorOf(http.Caller(), topic.Name))
                .UpsertAsync(topic, request.Name, RuleOf(request.Rule), partition, message, cancellationToken)
        ).OrThrowRpc();
        return new V1.SchedulesUpsertResponse { Schedule = ToWire(topic, schedule) };
    }

    public async ValueTask<Result<V1.SchedulesListResponse>> ListAsync(V1.SchedulesListRequest request, CancellationToken cancellationToken)
    {
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        ScheduleList listed = (await broker.Api.Schedules.ListAsync(topic, cancellationToken)).OrThrowRpc();
        PartialResults.RequireAny(topic, listed.Unavailable);
        return new V1.SchedulesListResponse
        {
            Schedules = { listed.Schedules.Select(schedule => ToWire(topic, schedule)) },
            Unavailable = { PartialResults.ToWire(broker.Image, listed.Unavailable) },
        };
    }

    public async ValueTask<Result<V1.SchedulesGetResponse>> GetAsync(
        V1.SchedulesGetRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        ScheduleDescription schedule = (await broker.Api.Schedules.GetAsync(topic, request.Name, cancellationToken)).OrThrowRpc();
        return new V1.SchedulesGetResponse
        {
            Schedule = ToWire(topic, ScheduleAccess.Redact(access, http.Caller(), topic.Name, schedule)),
            RunsMs =
            {
                broker
                    .Api.Schedules.Preview(schedule.Rule, schedule.NextRun, RunsOf(request.MaxRuns, least: 0))
                    .OrThrowRpc()
                    .Select(static run => run.Value),
            },
        };
    }

    public ValueTask<Result<V1.SchedulesDeleteResponse>> DeleteAsync(
        V1.SchedulesDeleteRequest request,
        CancellationToken cancellationToken
    ) => ScheduleDeletion.DeleteAsync(broker, request, cancellationToken);

    public async ValueTask<Result<V1.SchedulesPauseResponse>> PauseAsync(
        V1.SchedulesPauseRequest request,
        CancellationToken cancellationToken
    ) =>
        new V1.SchedulesPauseResponse
        {
            Schedule = await ControlAsync(request.Topic, request.Name, ScheduleAction.Pause, null, cancellationToken),
        };

    public async ValueTask<Result<V1.SchedulesResumeResponse>> ResumeAsync(
        V1.SchedulesResumeRequest request,
        CancellationToken cancellationToken
    ) =>
        new V1.SchedulesResumeResponse
        {
            Schedule = await ControlAsync(request.Topic, request.Name, ScheduleAction.Resume, null, cancellationToken),
        };

    public async ValueTask<Result<V1.SchedulesRunResponse>> RunAsync(V1.SchedulesRunRequest request, CancellationToken cancellationToken) =>
        new V1.SchedulesRunResponse
        {
            Schedule = await ControlAsync(
                request.Topic,
                request.Name,
                ScheduleAction.Run,
                request.HasRunId ? request.RunId : null,
                cancellationToken
            ),
        };

    public Result<V1.SchedulesPreviewResponse> Preview(V1.SchedulesPreviewRequest request) =>
        new V1.SchedulesPreviewResponse
        {
            RunsMs =
            {
                broker
                    .Api.Schedules.Preview(RuleOf(request.Rule), null, RunsOf(request.MaxRuns, least: 1))
                    .OrThrowRpc()
                    .Select(static run => run.Value),
            },
        };

    private async Task<V1.Schedule> ControlAsync(
        string topicName,
        string name,
        ScheduleAction action,
        string? runId,
        CancellationToken cancellationToken
    )
    {
        if (runId?.Length is 0 or > RecordId.MaxBytes)
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"a run id must have 1 to {RecordId.MaxBytes} characters");
        }

        TopicImage topic = broker.Describe(topicName).OrThrowRpc();
        return ToWire(topic, (await broker.Api.Schedules.ControlAsync(topic, name, action, runId, cancellationToken)).OrThrowRpc());
    }

    private PartitionIndex PartitionOf(TopicImage topic, int index) =>
        PartitionLookup.Find(broker, topic.Name, index).OrThrowRpc().Partition.Partition;

    private byte[] Encode(TopicImage topic, V1.Message? message)
    {
        using RecordBatchBuilder builder = new();
        byte[] id = [];
        return message is { MessageId.Length: > 0 } && RecordId.Check(message.MessageId, out id) is { } bad
            ? throw GrpcErrors.Of(bad)
            : MessageConversion.Encode(builder, message ?? new V1.Message(), topic, UnixMillis.From(time), id).ToArray();
    }

    private static int RunsOf(int asked, int least) =>
        asked >= least && asked <= ScheduleEndpoints.MaxRuns
            ? asked
            : throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"max_runs must be {least} to {ScheduleEndpoints.MaxRuns}");

    private static ScheduleRule RuleOf(V1.ScheduleRule? rule) =>
        rule is null ? new ScheduleRule()
        : rule.StartAtMs < 0 || rule.StartAtMs > DeliveryTimes.Latest.Value
            ? throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"{rule.StartAtMs} ms is not a time between the years 1970 and 9999")
        : new ScheduleRule
        {
            EveryMillis = rule.EveryMs,
            Cron = rule.Cron,
            IsLegacyCron = rule.LegacyCron,
            TimeZone = rule.TimeZone,
            StartAt = rule.StartAtMs == 0 ? UnixMillis.None : new UnixMillis(rule.StartAtMs),
        };

    private static V1.Schedule ToWire(TopicImage topic, ScheduleDescription schedule)
    {
        ScheduleRule rule = schedule.Rule;
        V1.Schedule wire = new()
        {
            Topic = topic.Name,
            Name = schedule.Name,
            Partition = schedule.Partition.Value,
            Rule = new V1.ScheduleRule
            {
                EveryMs = rule.EveryMillis,
                Cron = rule.Cron,
                LegacyCron = rule.IsLegacyCron,
                TimeZone = rule.TimeZone,
                StartAtMs = Math.Max(0, rule.StartAt.Value),
            },
            NextRunMs = Math.Max(0, schedule.NextRun.Value),
            Paused = schedule.IsPaused,
            Producer = schedule.Producer ?? string.Empty,
            Message = schedule.Batch.IsEmpty ? null : MessageConversion.ToWire(schedule.Batch.Span),
        };
        if (schedule.LastOutcome is { } outcome)
        {
            wire.LastOutcome = outcome;
        }

        if (!schedule.LastRun.IsNone)
        {
            wire.LastRunMs = schedule.LastRun.Value;
        }

        return wire;
    }
}
