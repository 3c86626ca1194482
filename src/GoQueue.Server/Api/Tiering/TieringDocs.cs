using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tiering;

/// <summary>OpenAPI descriptions of the tiering endpoints.</summary>
internal static class TieringDocs
{
    private const string Tag = "Tiered storage";

    private const string Usage =
        """{"tieredBytes":1073741824,"localBytes":67108864,"pendingBytes":4096,"uploadLagMs":1200,"failure":null}""";

    private const string Status = $$"""
        {"url":"s3://archive/prod","topics":[{"topic":"orders","partitions":1,"unavailablePartitions":0,"usage":{{Usage}} }]}
        """;

    private const string Partitions = $$"""
        {"partitions":[{"topic":"orders","partition":0,"leader":"n1","logStart":0,"localStart":9000,"tieredEnd":9500,"logEnd":9504,
        "usage":{{Usage}} }],"unavailablePartitions":[]}
        """;

    private const string Steps = """{"healthy":true,"steps":[{"node":"n1","step":"put","durationMs":31,"problem":null}]}""";

    private const string Verified =
        """{"verified":{"key":"data/...","firstOffset":0,"endOffset":150,"sizeBytes":16777216,"problem":null}}""";

    public static readonly EndpointDoc GetStatus = new(
        "Get the tiering status",
        "Returns the store's URL, and the sizes and the upload lag of every tiered topic.",
        Tag,
        [new(200, typeof(V1.TieringGetStatusResponse), Status), Fails(503)]
    );

    public static readonly EndpointDoc ListPartitions = new(
        "List tiered partitions",
        "Returns the upload progress of each partition. The lists are empty if the topic is not tiered.",
        Tag,
        [new(200, typeof(V1.TieringListPartitionsResponse), Partitions), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Check = new(
        "Check the object store",
        "Probes the store from every node with temporary objects. A failed probe returns 200 with healthy set to false.",
        Tag,
        [new(200, typeof(V1.TieringCheckResponse), Steps), Fails(400), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.TieringCheckRequest), "{}"),
    };

    public static readonly EndpointDoc Verify = new(
        "Verify an object",
        "Downloads one object of a partition and verifies its checksums. Continue at endOffset until verified is null.",
        Tag,
        [new(200, typeof(V1.TieringVerifyResponse), Verified), Fails(400), Fails(404), Fails(412), Fails(503), Fails(504)]
    )
    {
        Body = new Takes(typeof(V1.TieringVerifyRequest), """{"topic":"orders","partition":0,"offset":0}"""),
    };
}
