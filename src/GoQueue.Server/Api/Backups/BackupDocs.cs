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
        """{"jobId":"5f0c6e0a6a1b4d0f9c1e7b2a3d4e5f60","finished":true,"partitions":6,"partitionsDone":6,"url":"s3://queues/prod/backups/monday","backupId":"0-1","timeMs":1767225600000,"clusterId":"prod","topics":2,"groups":1,"localBytes":52000,"warnings":[],"damage":[]}""";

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
        "Returns the backups in a location, newest first.",
        Tag,
        [
            new(
                200,
                typeof(V1.BackupsListResponse),
                """{"url":"s3://queues/prod","backups":[{"id":"0-42","timeMs":1767225600000,"pinned":false,"incomplete":false,"damaged":false}],"failure":""}"""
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
        "Restore the cluster or a topic from a backup",
        "Verifies a backup, and restores it into a cluster without topics. The cluster takes over its tiering.url unless the owner is "
            + "still running. With a topic, restores only that topic into a cluster that is in use. "
            + "With follow, makes the cluster a standby. "
            + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Parameters = [new("dryRun", "boolean", "Checks the backup and the cluster, and changes nothing.", "false")],
        Body = new Takes(typeof(V1.BackupsRestoreRequest), """{"url":"s3://queues/prod/backups/monday"}"""),
    };

    public static readonly EndpointDoc Verify = new(
        "Verify backups",
        "Downloads every object of one backup or of all backups in a location. Missing and corrupt objects are listed in damage. "
            + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BackupsVerifyRequest), """{"backupId":"0-42"}"""),
    };

    public static readonly EndpointDoc Delete = new(
        "Delete a backup, or erase a topic from all backups",
        "Deletes a backup and the objects that only it uses. With a topic, removes the messages of that permanently deleted topic from "
            + "every backup in the location. "
            + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Parameters = [new("dryRun", "boolean", "Reports what would be deleted, and changes nothing.", "false")],
        Body = new Takes(typeof(V1.BackupsDeleteRequest), """{"backupId":"0-42"}"""),
    };

    public static readonly EndpointDoc Pin = new(
        "Pin a backup",
        "Keeps an existing backup until it is deleted by its id. " + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BackupsPinRequest), """{"backupId":"0-42"}"""),
    };

    public static readonly EndpointDoc Freeze = new(
        "Freeze the cluster, or resume its writes",
        "Stops all writes and takes a final backup. With undo, resumes the writes unless a standby has been promoted. " + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BackupsFreezeRequest), """{"undo":true}"""),
    };

    public static readonly EndpointDoc Promote = new(
        "Promote a standby",
        "Makes a standby the active cluster. The primary must be frozen, unless force is set. " + Polling,
        Tag,
        [new(200, typeof(V1.BackupJob), Job), Fails(400), Fails(403), Fails(412), Fails(503)]
    )
    {
        Parameters = [new("dryRun", "boolean", "Reports the backup that a promotion would use.", "false")],
        Body = new Takes(typeof(V1.BackupsPromoteRequest), """{"dryRun":true}"""),
    };

    public static readonly EndpointDoc GetStatus = new(
        "Get the state of the backups",
        "Returns the problems of the object store, and the times of the newest complete and the newest verified continuous backup.",
        Tag,
        [
            new(
                200,
                typeof(V1.BackupsGetStatusResponse),
                """{"url":"s3://queues/prod","intervalMs":60000,"lastCompleteMs":1767225600000,"lastVerifiedMs":1767222000000,"problems":[],"warnings":[],"omittedTopics":[],"role":"active","sourceUrl":""}"""
            ),
            Fails(403),
        ]
    );
}
