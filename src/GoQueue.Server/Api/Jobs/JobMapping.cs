using System.Text;
using System.Text.Unicode;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Jobs;

/// <summary>Maps jobs to their protobuf messages.</summary>
internal static class JobMapping
{
    private const string TypeHeader = "message-type";

    public static V1.JobCounts ToWire(JobCounts counts, QueueCounts? queue)
    {
        V1.JobCounts wire = new()
        {
            Waiting = counts.Waiting,
            Running = counts.Running,
            Retrying = counts.Retrying,
            Delayed = counts.Delayed,
            Throttled = counts.Throttled,
            Dead = counts.Dead,
            IsEstimate = counts.IsEstimate,
            HasMoreDead = counts.HasMoreDead,
        };
        if (queue is { } known)
        {
            wire.Ready = known.Ready;
        }

        if (queue is { Ready: > 0 } waiting)
        {
            wire.OldestReadyAgeMs = waiting.ReadyAgeMillis;
        }

        return wire;
    }

    public static V1.Job ToWire(Job job, MetadataImage image)
    {
        V1.Job wire = new()
        {
            Topic = NameOf(image, job.Partition.Topic),
            Partition = job.Partition.Partition.Value,
            Offset = job.Offset.Value,
            State = (V1.JobState)job.State,
            Attempts = job.Attempts,
            Scheduled = job.IsScheduled,
            Cancelling = job.Run is { IsCancelling: true },
            DeadLetter = job.DeadLetter is { } copy
                ? new V1.JobDeadLetter
                {
                    Topic = NameOf(image, copy.Partition.Topic),
                    Partition = copy.Partition.Partition.Value,
                    Offset = copy.Offset.Value,
                }
                : null,
            Message = job.Message is { } message ? ToWire(message) : null,
        };
        Set(job.MaxAttempts > 0 ? job.MaxAttempts : -1, value => wire.MaxAttempts = (int)value);
        Set(job.RunId == 0 ? null : UniqueJob.FormatRunId(job.RunId), value => wire.RunId = value);
        Set(job.ReplacedBy == 0 ? null : UniqueJob.FormatRunId(job.ReplacedBy), value => wire.ReplacedBy = value);
        Set(job.Error, value => wire.Error = value);
        Set(job.NextRun.Value, value => wire.NextRunMs = value);
        Set(job.EndedAt.Value, value => wire.EndedMs = value);
        Set(job.Limit.ToName(), value => wire.ThrottledBy = value);
        if (job.Run is { } run)
        {
            Set(run.Consumer.Length > 0 ? run.Consumer : null, value => wire.Consumer = value);
            Set(run.Millis, value => wire.RunningMs = value);
            Set(run.LeaseMillisLeft, value => wire.LeaseMsLeft = value);
            Set(run.Progress, value => wire.Progress = value);
        }

        return wire;
    }

    /// <param name="showsErrors">False omits what only a reader of the messages may see.</param>
    public static V1.JobResult ToWire(JobResult result, MetadataImage image, HttpContext http, bool showsErrors)
    {
        Job job = showsErrors
            ? result.Job
            : result.Job with
            {
                Error = null,
                Run = result.Job.Run is { } run ? run with { Progress = null } : null,
            };
        V1.JobResult wire = new() { Job = ToWire(job, image), Changed = result.IsChanged };
        Set(result.MessageId, value => wire.MessageId = value);
        Set(result.Detail, value => wire.Detail = value);
        if (result.Error.Code != ErrorCode.None)
        {
            (wire.Error, wire.Detail) = ((V1.ErrorCode)result.Error.Code, http.ToExternal(result.Error).Detail);
        }

        return wire;
    }

    public static JobSelection FromWire(V1.JobSelection wire) =>
        new((JobState)wire.State, wire.PageSize == 0 ? JobSelection.MaxPage : wire.PageSize)
        {
            Key = wire.HasKey ? wire.Key : null,
            ErrorText = wire.HasError ? wire.Error : null,
            Type = wire.HasType ? wire.Type : null,
            PageToken = wire.HasPageToken ? wire.PageToken : null,
        };

    public static void Set(string? text, Action<string> set)
    {
        if (text is not null)
        {
            set(text);
        }
    }

    /// <summary>A negative number is absent.</summary>
    private static void Set(long number, Action<long> set)
    {
        if (number >= 0)
        {
            set(number);
        }
    }

    /// <summary>Returns an empty name for a topic that has just been deleted.</summary>
    private static string NameOf(MetadataImage image, TopicId topic) =>
        image.TryGetTopic(topic, out TopicImage? found) ? found.Name : string.Empty;

    private static V1.JobMessage ToWire(JobMessage message)
    {
        V1.JobMessage wire = new()
        {
            TimestampMs = message.Timestamp.Value,
            Priority = Encoding.UTF8.GetString(PriorityNames.Of(message.Lane)),
            ValueSize = message.ValueSize,
            Headers =
            {
                message.Headers.Select(static header => new V1.JobHeader
                {
                    Key = header.Key,
                    Value = Encoding.UTF8.GetString(header.Value.Span),
                }),
            },
        };
        SetBytes(message.Key, text => wire.Key = text, encoded => wire.KeyBase64 = encoded);
        SetBytes(message.Value, text => wire.Value = text, encoded => wire.ValueBase64 = encoded);
        Set(wire.Headers.LastOrDefault(static header => header.Key == RecordId.HeaderName)?.Value, value => wire.MessageId = value);
        Set(wire.Headers.LastOrDefault(static header => header.Key == TypeHeader)?.Value, value => wire.Type = value);
        return wire;
    }

    private static void SetBytes(ReadOnlyMemory<byte>? bytes, Action<string> setText, Action<string> setBase64)
    {
        if (bytes is not { } known)
        {
            return;
        }

        if (Utf8.IsValid(known.Span))
        {
            setText(Encoding.UTF8.GetString(known.Span));
        }
        else
        {
            setBase64(Convert.ToBase64String(known.Span));
        }
    }
}
