using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>OpenAPI descriptions of the routes for backups in object stores.</summary>
internal static class BackupDocs
{
    private const string Tag = "Backups";
    private const string Polling = "Waits up to 5 seconds. While finished is false, repeat the request with the jobId of the response.";
    private const string Job =
        """{"jobId":"5f0c6e0a6a1b4d0f9c1e7b2a3d4e5f60","finished":true,"partitions":6,"partitionsDone":6,"url":"s3://queues/prod/backups/monday","backupId":"0-1","timeMs":1767225600000,"clusterId":"prod","topics":2,"groups":1,"localBytes":52000,"warnings":[]}""";

    public static readonly EndpointDoc Create = new(
        "Create a backup",
        "Writes all topics and the metadata to a path in a configured backup location, with every transaction whole. Without a url, "
            + "updates the continuous backup. "
            + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BackupsCreateRequest), """{"url":"s3://queues/prod/backups/monday"}"""),
    };

    public static readonly EndpointDoc List = new(
        "List backups",
        "Returns the complete backups in a location, newest first.",
        Tag,
        [
            new(
                200,
                typeof(V1.BackupsListResponse),
                """{"url":"s3://queues/prod","backups":[{"id":"0-42","timeMs":1767225600000}],"failure":""}"""
            ),
            Fails(400),
            Fails(403),
            Fails(412),
            Fails(503),
        ]
    )
    {
        Parameters = [new("url", "string", "The location. By default, the continuous backups are listed.", string.Empty)],
    };

    public static readonly EndpointDoc Restore = new(
        "Restore the cluster from a backup",
        "Starts or resumes a restore into a cluster without topics. A restore from tiering.url takes that location over. " + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Parameters = [new("dryRun", "boolean", "Checks the backup and the cluster, and changes nothing.", "false")],
        Body = new Takes(typeof(V1.BackupsRestoreRequest), """{"url":"s3://queues/prod/backups/monday"}"""),
    };
}
