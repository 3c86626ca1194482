using GoQueue.Broker.Groups;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Jobs;

/// <summary>Converts the query parameters of the job routes into request messages.</summary>
internal static class JobQueries
{
    public static void Count(V1.JobsCountRequest request, QueryReader query) => Copy(query, "topic", value => request.Topic = value);

    public static void List(V1.JobsListRequest request, QueryReader query)
    {
        request.State = query.Keyword("state") switch
        {
            "waiting" => V1.JobState.Waiting,
            "running" => V1.JobState.Running,
            "retrying" => V1.JobState.Retrying,
            "delayed" => V1.JobState.Delayed,
            "throttled" => V1.JobState.Throttled,
            "dead" => V1.JobState.Dead,
            "cancelled" => V1.JobState.Cancelled,
            "finished" => V1.JobState.Finished,
            _ => V1.JobState.Unspecified,
        };
        if (request.State == V1.JobState.Unspecified)
        {
            query.Refuse("state", "waiting, running, retrying, delayed, throttled, dead, cancelled or finished");
        }

        request.PageSize = query.Number("pageSize", 0, 1, JobSelection.MaxPage);
        Copy(query, "topic", value => request.Topic = value);
        Copy(query, "key", value => request.Key = value);
        Copy(query, "error", value => request.Error = value);
        Copy(query, "type", value => request.Type = value);
        request.NewestFirst = query.Flag("newestFirst");
        Copy(query, "pageToken", value => request.PageToken = value);
    }

    public static void Get(V1.JobsGetRequest request, QueryReader query)
    {
        request.WaitMs = query.Number("waitMs", 0, 0, JobService.MaxWaitMillis);
        Copy(query, "messageId", value => request.MessageId = value);
        Copy(query, "runId", value => request.RunId = value);
        request.Position = ReadPosition(query, "partition", "offset");
        request.Origin = ReadPosition(query, "originPartition", "originOffset");
    }

    private static V1.JobPosition? ReadPosition(QueryReader query, string partition, string offset)
    {
        if (query.Has(partition) != query.Has(offset))
        {
            query.Refuse(query.Has(offset) ? partition : offset, "both a partition and an offset");
            return null;
        }

        return query.Has(offset)
            ? new() { Partition = query.Number(partition, 0, 0, int.MaxValue), Offset = query.NonNegativeInt64(offset, 0) }
            : null;
    }

    private static void Copy(QueryReader query, string name, Action<string> set)
    {
        if (query.Text(name) is { } value)
        {
            set(value);
        }
    }
}
