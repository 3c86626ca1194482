using GoQueue.Core;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Manages dead-letter redrives as cluster jobs. Any node serves requests; the leader of the dead-letter topic's first partition runs the
/// job.
/// </summary>
public interface IRedriveRequests
{
    /// <summary>
    /// Scans the dead-letter topic and stores a plan that can be started by id. Errors: InvalidArgument, UnknownTopic, PreconditionFailed,
    /// and those of a fetch.
    /// </summary>
    /// <param name="topic">The dead-letter topic.</param>
    /// <param name="user">The requesting user, recorded for display.</param>
    /// <param name="mayPublish">Returns whether a target topic is permitted. Messages for other topics are skipped.</param>
    ValueTask<Result<Redrive>> PlanAsync(
        string topic,
        RedriveChoice choice,
        string user,
        Func<string, bool> mayPublish,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Starts or resumes a redrive. Errors: UnknownJob, PreconditionFailed (it has finished, or the matching messages have changed), and
    /// those of a fetch and of the metadata log.
    /// </summary>
    ValueTask<Result<Redrive>> StartAsync(long id, CancellationToken cancellationToken);

    /// <summary>
    /// Pauses a redrive after its in-flight batch. Errors: UnknownJob, PreconditionFailed (not running), and those of the metadata log.
    /// </summary>
    ValueTask<Result<Redrive>> PauseAsync(long id, CancellationToken cancellationToken);

    /// <summary>Cancels a redrive after its in-flight batch. Errors: those of <c>PauseAsync</c>.</summary>
    ValueTask<Result<Redrive>> CancelAsync(long id, CancellationToken cancellationToken);

    /// <summary>Errors: UnknownJob.</summary>
    ValueTask<Result<Redrive>> GetAsync(long id, CancellationToken cancellationToken);

    /// <summary>Lists the redrives, newest first.</summary>
    IReadOnlyList<Redrive> List();
}
