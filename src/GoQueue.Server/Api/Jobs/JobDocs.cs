using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Jobs;

/// <summary>OpenAPI descriptions of the job endpoints.</summary>
internal static class JobDocs
{
    private const string Jobs = "Jobs";

    private const string CountsExample = """
        {"waiting":120,"running":4,"retrying":13,"delayed":2,"throttled":0,"dead":1,"isEstimate":false,"hasMoreDead":false,
        "ready":121,"oldestReadyAgeMs":4200}
        """;

    private const string JobExample = """
        {"topic":"mails","partition":0,"offset":17,"state":"retrying","attempts":2,"maxAttempts":5,"error":"SMTP timeout","nextRunMs":1767340800000,"scheduled":false,"throttledBy":null,"consumer":null,"runningMs":null,"leaseMsLeft":null,"progress":null,"cancelling":false,"deadLetter":null,"message":null,"endedMs":null,"result":null,"resultHidden":false,"runId":null,"replacedBy":null}
        """;

    private const string Naming =
        " Name at most 1000 jobs by positions, by messageIds or by a selection. A job that the action does not apply to stays "
        + "unchanged, and its result has the actual state. With dryRun, nothing changes.";

    private static readonly Parameter Topic = new("topic", "string", "Only the jobs of this topic.", "mails");

    public static readonly EndpointDoc Count = new(
        "Count the jobs of a group",
        "Returns the number of waiting, running, retrying, delayed, throttled and dead jobs of a shared group.",
        Jobs,
        [
            new(
                200,
                typeof(V1.JobsCountResponse),
                $$"""{"counts":{{CountsExample}},"byTopic":[{"topic":"mails","counts":{{CountsExample}}}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(412),
            Fails(503),
        ]
    )
    {
        Parameters = [Topic],
    };

    public static readonly EndpointDoc List = new(
        "List the jobs of a group",
        "Returns one page of the jobs in a state, with the beginning of each message. Omits the topics that the caller may not consume.",
        Jobs,
        [
            new(200, typeof(V1.JobsListResponse), $$"""{"jobs":[{{JobExample}}],"nextPageToken":null}"""),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(412),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("state", "string", "Required: waiting, running, retrying, delayed, throttled, dead, cancelled or finished.", "retrying"),
            Topic,
            new("key", "string", "Only the jobs with exactly this key.", string.Empty),
            new("error", "string", "Only the jobs whose error contains this text, ignoring case.", string.Empty),
            new("type", "string", "Only the jobs with exactly this message-type header.", string.Empty),
            new("newestFirst", "boolean", "Lists dead jobs by the time of their dead letters, newest first.", string.Empty),
            new("pageSize", "integer", "1 to 1000. Default 50.", "50"),
            new("pageToken", "string", "nextPageToken of the previous page. A page with a token can be short or empty.", string.Empty),
        ],
    };

    public static readonly EndpointDoc Get = new(
        "Get a job",
        "Returns one job in any state. Name it by partition and offset, or by messageId.",
        Jobs,
        [new(200, typeof(V1.Job), JobExample), Fails(400), Fails(404), Fails(409), Fails(412), Fails(503)]
    )
    {
        Parameters =
        [
            new("partition", "integer", "The partition of the job.", "0"),
            new("offset", "integer", "The offset of the job.", "17"),
            new(
                "messageId",
                "string",
                "The id of a message in the topic's job history, or else in its deduplication window.",
                string.Empty
            ),
            new("runId", "string", "The runId of a unique job. Selects that run among the jobs with the id.", string.Empty),
            new("waitMs", "integer", "How long to wait for the end of a pending job, up to 30000. Default 0.", "0"),
            new("originPartition", "integer", "The partition that the publish returned.", string.Empty),
            new("originOffset", "integer", "The offset that the publish returned. Selects that job among those with the id.", string.Empty),
        ],
    };

    public static readonly EndpointDoc Retry = Action(
        "Retry jobs now",
        "Makes retrying and snoozed jobs due now.",
        typeof(V1.JobsRetryRequest),
        typeof(V1.JobsRetryResponse)
    );

    public static readonly EndpointDoc DeadLetter = Action(
        "Dead-letter jobs",
        "Moves jobs that are not running to the dead-letter topic.",
        typeof(V1.JobsDeadLetterRequest),
        typeof(V1.JobsDeadLetterResponse)
    );

    public static readonly EndpointDoc Cancel = Action(
        "Cancel jobs",
        "The group never receives the jobs again. The consumer of a running job learns of it with its next lease extension.",
        typeof(V1.JobsCancelRequest),
        typeof(V1.JobsCancelResponse)
    );

    private static EndpointDoc Action(string summary, string description, Type request, Type response) =>
        new(
            summary,
            description + Naming,
            Jobs,
            [
                new(
                    200,
                    response,
                    $$"""{"results":[{"job":{{JobExample}},"changed":true,"detail":null,"messageId":null,"error":null}],"changed":1,"nextPageToken":null}"""
                ),
                Fails(400),
                Fails(404),
                Fails(409),
                Fails(412),
                Fails(503),
            ]
        )
        {
            Body = new Takes(request, """{"topic":"mails","selection":{"state":"retrying","error":"timeout"},"dryRun":true}"""),
        };
}
