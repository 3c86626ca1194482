using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>OpenAPI descriptions of <c>/v1/redrives</c>.</summary>
internal static class RedriveDocs
{
    private const string Tag = "Queues";

    public static readonly EndpointDoc Plan = new(
        "Plan a redrive",
        "Scans the dead-lettered messages and returns how many would be redriven to each topic. Nothing is redriven until the plan "
            + "is started by its id. The scan stops after ten seconds; the plan then covers only the scanned messages, and unread is the "
            + "number of offsets left for another plan. In its source topic, a message is delivered only to the group that "
            + "dead-lettered it, unless allGroups is true.",
        Tag,
        [new(201, typeof(V1.Redrive), Example("planned", 0)), Fails(400), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.RedrivesPlanRequest), """{"topic":"orders.dlq","reason":"no stock","rate":100}"""),
    };

    public static readonly EndpointDoc List = new(
        "List redrives",
        "Returns plans and jobs, newest first. At the limit of 200, the oldest one that is not running is removed.",
        Tag,
        [new(200, typeof(V1.RedrivesListResponse), $$"""{"redrives":[{{Example("running", 120)}}]}""")]
    );

    public static readonly EndpointDoc Get = new(
        "Get a redrive",
        "Includes the progress, which is up to one second old.",
        Tag,
        [new(200, typeof(V1.Redrive), Example("running", 120)), Fails(400), Fails(404)]
    );

    public static readonly EndpointDoc Start = new(
        "Start a redrive",
        "Executes a plan, or resumes a paused or failed redrive. Fails (412) if different messages now match the plan. The redrive "
            + "continues after the caller disconnects and after node failures. Each message is republished and acknowledged in one "
            + "transaction, so it is neither lost nor duplicated.",
        Tag,
        [new(202, typeof(V1.Redrive), Example("running", 0)), Fails(400), Fails(404), Fails(412), Fails(503)]
    );

    public static readonly EndpointDoc Pause = new(
        "Pause a redrive",
        "Pauses after the in-flight messages are complete.",
        Tag,
        [new(200, typeof(V1.Redrive), Example("paused", 120)), Fails(400), Fails(404), Fails(412), Fails(503)]
    );

    public static readonly EndpointDoc Cancel = new(
        "Cancel a redrive",
        "Cancels permanently after the in-flight messages are complete. Redriven messages are not rolled back; the others remain in the dead-letter topic.",
        Tag,
        [new(200, typeof(V1.Redrive), Example("cancelled", 120)), Fails(400), Fails(404), Fails(412), Fails(503)]
    );

    private static string Example(string state, int sent) =>
        $$"""
            {"id":4711,"topic":"orders.dlq","state":"{{state}}","letters":214,"targets":[{"topic":"orders","letters":214}],"sent":{{sent}},"left":3,"tooOften":1,"unread":0,"rate":100,"choice":"reason: no stock","error":null,"user":"ann","plannedMs":1767225600000,"changedMs":1767225660000}
            """;
}
