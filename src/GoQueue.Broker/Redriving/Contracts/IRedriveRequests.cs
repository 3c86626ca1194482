using GoQueue.Core;

namespace GoQueue.Broker.Redriving;

/// <summary>Sending dead letters again, as jobs of the cluster. Any node answers; whichever leads the first partition of the letters does the work.</summary>
public interface IRedriveRequests
{
    /// <summary>Looks through the letters and keeps what it found, to be started by its id. Codes: InvalidArgument, UnknownTopic, PreconditionFailed, and those of reading.</summary>
    /// <param name="topic">That of the letters.</param>
    /// <param name="user">For those who look at it later.</param>
    /// <param name="mayPublish">Letters for other topics stay.</param>
    ValueTask<Result<Redrive>> PlanAsync(string topic, RedriveChoice choice, string user, Func<string, bool> mayPublish, CancellationToken cancellationToken);

    /// <summary>
    /// Begins a plan, or goes on. Codes: UnknownJob, PreconditionFailed (it is over, or other letters fit the plan by now), and those of reading and of the metadata log.
    /// </summary>
    ValueTask<Result<Redrive>> StartAsync(long id, CancellationToken cancellationToken);

    /// <summary>After what is on its way. Codes: UnknownJob, PreconditionFailed (it does not run), and those of the metadata log.</summary>
    ValueTask<Result<Redrive>> PauseAsync(long id, CancellationToken cancellationToken);

    /// <summary>The same for good. Codes: those of a pause.</summary>
    ValueTask<Result<Redrive>> CancelAsync(long id, CancellationToken cancellationToken);

    /// <summary>Codes: UnknownJob.</summary>
    ValueTask<Result<Redrive>> GetAsync(long id, CancellationToken cancellationToken);

    /// <summary>The newest first.</summary>
    IReadOnlyList<Redrive> List();
}
