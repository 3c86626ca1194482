using System.Text;
using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Text;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Microsoft.Extensions.ObjectPool;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The REST adapters of the schedule calls. They parse durations and JSON messages, and write stored batches as JSON.</summary>
internal sealed class ScheduleEndpoints(RestContext rest, BrokerPorts broker, ObjectPool<PublishScratch> scratches)
{
    public const int DefaultRuns = 10;
    public const int MaxRuns = 1000;

    private static readonly string[] ListParameters = ["topic"];
    private static readonly string[] NextParameters = ["count"];
    private static readonly string[] PreviewParameters = ["every", "cron", "timeZone", "startAt", "count"];

    public async Task CreateAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, ScheduleJson.Strict.CreateScheduleBody) is not { } body)
        {
            return;
        }

        await rest.Stale.AwaitTopicAsync(context, body.Topic);
        Result<ScheduleDescription> created = await StoreAsync(context, body.Topic, body.Name, body, replaces: false);
        if (created.IsOk)
        {
            context.Response.Headers.Location = $"/v1/schedules/{context.ToExternal(body.Topic)}/{body.Name}";
        }

        await RespondAsync(context, body.Topic, created, StatusCodes.Status201Created);
    }

    public async Task UpsertAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, ScheduleJson.Strict.ScheduleBody) is { } body)
        {
            Result<ScheduleDescription> stored = await StoreAsync(context, TopicOf(context), NameOf(context), body, replaces: true);
            await RespondAsync(context, TopicOf(context), stored, StatusCodes.Status200OK);
        }
    }

    public async Task ListAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ListParameters);
        TopicImage? only = null;
        if (
            query.Error is { } wrong
            || (
                query.Text("topic") is { } name
                && !(
                    rest.Access.Authorize(context, AccessActions.Describe, ResourceKind.Topic, name) is { } denied
                        ? denied
                        : rest.Topics.Describe(name)
                ).TryGet(out only, out wrong)
            )
        )
        {
            await Problem.WriteAsync(context, wrong);
            return;
        }

        TopicImage[] asked = only is null
            ? [.. rest.Topics.List().Where(topic => rest.Access.IsVisible(context, ResourceKind.Topic, topic.Name))]
            : [only];
        if (
            !(await asked.QueryAllAsync(broker.Api.Schedules.ListAsync, context.RequestAborted)).TryGet(
                out (TopicImage Topic, ScheduleList Listed)[]? found,
                out Error error
            )
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        if (only is not null && found is [var named])
        {
            PartialResults.RequireAny(only, named.Listed.Unavailable);
        }

        UnavailablePartition[]? unavailable = UnavailablePartition.ListOf(
            context,
            found.SelectMany(static one => one.Listed.Unavailable.Select(missing => (one.Topic.Name, missing.Partition)))
        );
        List<(string Topic, ScheduleDescription Schedule)> all =
        [
            .. found.SelectMany(one => one.Listed.Schedules.Select(schedule => (context.ToExternal(one.Topic.Name), schedule))),
        ];

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, (all, unavailable), static (json, in response) =>
        {
            json.WriteStartObject();
            json.WriteStartArray("schedules"u8);
            foreach ((string topic, ScheduleDescription schedule) in response.all)
            {
                Write(json, topic, schedule);
            }

            json.WriteEndArray();
            UnavailablePartition.Write(json, response.unavailable);
            json.WriteEndObject();
        });
    }

    public async Task GetAsync(HttpContext context)
    {
        Result<ScheduleDescription> found = await FindAsync(context);
        if (found.IsOk)
        {
            found = ScheduleAccess.Redact(rest.Access, context.Caller(), TopicOf(context), found.Value);
        }

        await RespondAsync(context, TopicOf(context), found, StatusCodes.Status200OK);
    }

    public async Task NextAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, NextParameters);
        int count = query.Number("count", DefaultRuns, 1, MaxRuns);
        await RespondAsync(
            context,
            query.Error is { } wrong ? wrong
                : (await FindAsync(context)).TryGet(out ScheduleDescription? schedule, out Error error)
                    ? broker.Api.Schedules.Preview(schedule.Rule, schedule.NextRun, count)
                : error
        );
    }

    /// <summary>Returns the run times of a cron expression or interval without creating a schedule.</summary>
    public Task PreviewAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, PreviewParameters);
        int count = query.Number("count", DefaultRuns, 1, MaxRuns);
        return RespondAsync(
            context,
            query.Error is { } wrong ? wrong
                : RuleOf(query.Text("every"), query.Text("cron"), query.Text("timeZone"), query.Text("startAt"))
                    .TryGet(out ScheduleRule? rule, out Error error)
                    ? broker.Api.Schedules.Preview(rule, null, count)
                : error
        );
    }

    private async Task<Result<ScheduleDescription>> StoreAsync(
        HttpContext context,
        string topicName,
        string name,
        ScheduleBody body,
        bool replaces
    )
    {
        if (
            !rest.Topics.Describe(topicName).TryGet(out TopicImage? topic, out Error error)
            || !RuleOf(body.Every, body.Cron, body.TimeZone, body.StartAt).TryGet(out ScheduleRule? rule, out error)
            || !Prepare(body.Message, topic).TryGet(out (PartitionIndex? Partition, byte[] Batch) message, out error)
        )
        {
            return error;
        }

        rule = rule with { IsLegacyCron = body.LegacyCron == true };
        IScheduleRequests schedules = broker.Api.Schedules.By(ScheduleAccess.AuthorOf(context.Caller(), topic.Name));
        return replaces
            ? await schedules.UpsertAsync(topic, name, rule, message.Partition, message.Batch, context.RequestAborted)
            : await schedules.CreateAsync(topic, name, rule, message.Partition, message.Batch, context.RequestAborted);
    }

    private static string TopicOf(HttpContext context) => (string)context.Request.RouteValues["topic"]!;

    private static string NameOf(HttpContext context) => (string)context.Request.RouteValues["schedule"]!;

    private async Task<Result<ScheduleDescription>> FindAsync(HttpContext context) =>
        rest.TopicOf(context).TryGet(out TopicImage? topic, out Error error)
            ? await broker.Api.Schedules.GetAsync(topic, NameOf(context), context.RequestAborted)
            : error;

    private static Result<ScheduleRule> RuleOf(string? every, string? cron, string? timeZone, string? startAt)
    {
        TimeSpan interval = default;
        if (every is not null && !OptionKinds.TryDuration(every, out interval))
        {
            return new Error(ErrorCode.InvalidArgument, $"every is '{StrictJson.Shorten(every)}', expected {DurationParser.Expected}");
        }

        UnixMillis start = UnixMillis.None;
        if (startAt is not null && DeliveryTimes.CheckInstant(startAt, out start) is { } wrong)
        {
            return new Error(ErrorCode.InvalidArgument, $"startAt {wrong}");
        }

        return new ScheduleRule
        {
            EveryMillis = (long)interval.TotalMilliseconds,
            Cron = cron ?? string.Empty,
            TimeZone = timeZone ?? string.Empty,
            StartAt = start,
        };
    }

    /// <summary>Parses and validates the schedule's message in the same way as a publish.</summary>
    private Result<(PartitionIndex? Partition, byte[] Batch)> Prepare(JsonElement element, TopicImage topic)
    {
        byte[] body = Encoding.UTF8.GetBytes(element.GetRawText());
        PublishScratch scratch = scratches.Get();
        try
        {
            Utf8JsonReader reader = new(body, StrictJson.ReaderOptions);
            reader.Read();
            ParsedMessage message = scratch.Parser.Read(ref reader, body);
            if (message.Delivery is not null)
            {
                return new Error(ErrorCode.InvalidArgument, "the message of a schedule cannot have a delay: use startAt");
            }

            if (message.Replaces)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    "the message of a schedule cannot have replace: use unique to skip overlapping runs"
                );
            }

            if (message.Partition is { } asked && asked >= topic.Partitions.Count)
            {
                return RestContext.UnknownPartition(topic, asked);
            }

            if (message.IsUnique)
            {
                scratch.Parser.Add(UniqueJob.ScheduleHeader);
            }

            scratch.Builder.Reset(lane: message.Lane);
            if (!MessageAppender.TryAppend(scratch.Builder, message, scratch.Parser, body, rest.Now, topic.Settings.MaxMessageBytes))
            {
                return new Error(
                    ErrorCode.MessageTooLarge,
                    $"the message exceeds the limit of {topic.Settings.MaxMessageBytes} bytes of topic {topic.Name}"
                );
            }

            using SharedBuffer batch = scratch.Builder.Build();
            return (message.Partition is { } partition ? new PartitionIndex(partition) : null, batch.Span.ToArray());
        }
        catch (RequestRejectedException refused)
        {
            return refused.Error;
        }
        catch (JsonException malformed)
        {
            return new Error(ErrorCode.MalformedRequest, $"the message is not valid JSON: {malformed.Message}");
        }
        finally
        {
            scratches.Return(scratch);
        }
    }

    private static Task RespondAsync(HttpContext context, string topic, Result<ScheduleDescription> result, int status) =>
        result.TryGet(out ScheduleDescription? schedule, out Error error)
            ? JsonReply.SendAsync(context, status, (Topic: context.ToExternal(topic), Schedule: schedule), static (json, in response) =>
                Write(json, response.Topic, response.Schedule)
            )
            : Problem.WriteAsync(context, error);

    private static Task RespondAsync(HttpContext context, Result<UnixMillis[]> result) =>
        result.TryGet(out UnixMillis[]? runs, out Error error)
            ? JsonReply.SendAsync(context, StatusCodes.Status200OK, runs, static (json, in response) =>
            {
                json.WriteStartObject();
                json.WriteStartArray("runs"u8);
                foreach (UnixMillis run in response)
                {
                    json.WriteNumberValue(run.Value);
                }

                json.WriteEndArray();
                json.WriteEndObject();
            })
            : Problem.WriteAsync(context, error);

    private static void Write(Utf8JsonWriter json, string topic, ScheduleDescription schedule)
    {
        ScheduleRule rule = schedule.Rule;
        json.WriteStartObject();
        json.WriteString("topic"u8, topic);
        json.WriteString("name"u8, schedule.Name);
        json.WriteNumber("partition"u8, schedule.Partition.Value);
        if (rule.Cron.Length > 0)
        {
            json.WriteString("cron"u8, rule.Cron);
            json.WriteString("timeZone"u8, rule.TimeZone);
            if (rule.IsLegacyCron)
            {
                json.WriteBoolean("legacyCron"u8, true);
            }
        }
        else
        {
            json.WriteNumber("everyMs"u8, rule.EveryMillis);
        }

        if (!rule.StartAt.IsNone)
        {
            json.WriteNumber("startAt"u8, rule.StartAt.Value);
        }

        json.WriteNumber("nextRun"u8, Math.Max(0, schedule.NextRun.Value));
        json.WriteBoolean("paused"u8, schedule.IsPaused);
        if (schedule.LastRun.IsNone)
        {
            json.WriteNull("lastRun"u8);
        }
        else
        {
            json.WriteNumber("lastRun"u8, schedule.LastRun.Value);
        }

        json.WriteString("lastOutcome"u8, schedule.LastOutcome);
        json.WriteString("producer"u8, schedule.Producer);
        if (!schedule.Batch.IsEmpty)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(schedule.Batch.Span, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                json.WriteStartObject("message"u8);
                new MessageFields(json).WriteContent(record, reader.Header.Lane);
                json.WriteEndObject();
            }
        }

        json.WriteEndObject();
    }
}
