using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>OpenAPI descriptions of the dead-letter endpoints.</summary>
internal static class DeadLetterDocs
{
    private const string Tag = "Queues";

    public static readonly EndpointDoc List = new(
        "List topics with dead-lettered messages",
        "Returns, for each topic, the number of dead-lettered messages that have not been redriven.",
        Tag,
        [new(200, typeof(LetterListAnswer), """{"topics":[{"topic":"orders.dlq","letters":214,"oldestMs":1767225600000}]}"""), Fails(503)]
    );

    public static readonly EndpointDoc Reasons = new(
        "Group dead-lettered messages by reason",
        "Scans the messages of a dead-letter topic that have not been redriven.",
        Tag,
        [
            new(
                200,
                typeof(LetterReasonsAnswer),
                """
                {"topic":"orders.dlq","reasons":[{"reason":"no stock","group":"billing","source":"orders","letters":214,"firstMs":1767225600000,"lastMs":1767229200000,"example":{"partition":0,"offset":17}}],"ends":[214,0,0],"left":0}
                """
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("budgetMs", "integer", "Time budget of the scan, up to 10000. Default 3000.", "3000"),
            new("similar", "boolean", "Group reasons that differ only in ids and numbers. Default false.", "true"),
        ],
    };
}
