using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Redrives dead-lettered messages as cluster jobs, which continue if this client disconnects or a node fails. A plan shows which messages
/// would be sent to which topics, and is started by its id. To select messages with your own code, use
/// <see cref="GoQueueDeadLetters.RedriveAsync"/>. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueRedrives : IGoQueueRedrives
{
    private const string Service = "/goqueue.v1.Redrives/";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly ClusterCaller caller;
    private readonly TimeProvider time;

    internal GoQueueRedrives(ClusterCaller caller, TimeProvider time)
    {
        this.caller = caller;
        this.time = time;
    }

    /// <summary>
    /// Scans the dead-lettered messages and creates a plan. Sends nothing. Error codes: InvalidArgument, UnknownTopic, PermissionDenied.
    /// </summary>
    /// <param name="plan">The dead-letter topic, the filters, the target and the rate.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Redrive> PlanAsync(RedrivesPlanRequest plan, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(Service + "Plan", plan, RedrivesPlanResponse.Parser, isRepeatable: true, cancellationToken)
                .ConfigureAwait(false)
        ).Redrive;

    /// <summary>
    /// Starts a planned job, or resumes a paused or failed one. Error codes: UnknownJob, PreconditionFailed if the messages that match the
    /// plan have changed, PermissionDenied.
    /// </summary>
    /// <param name="id">The plan id.</param>
    /// <param name="cancellationToken">Cancels the wait. The job may still have started.</param>
    public async Task<Redrive> StartAsync(long id, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "Start",
                    new RedrivesStartRequest { Id = id },
                    RedrivesStartResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Redrive;

    /// <summary>
    /// Pauses a job after its in-flight messages complete. Error codes: UnknownJob, PreconditionFailed if the job is not running,
    /// PermissionDenied.
    /// </summary>
    /// <param name="id">The job id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Redrive> PauseAsync(long id, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "Pause",
                    new RedrivesPauseRequest { Id = id },
                    RedrivesPauseResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Redrive;

    /// <summary>
    /// Permanently cancels a job after its in-flight messages complete. The error codes are those of <see cref="PauseAsync"/>.
    /// </summary>
    /// <param name="id">The job id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Redrive> CancelAsync(long id, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "Cancel",
                    new RedrivesCancelRequest { Id = id },
                    RedrivesCancelResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Redrive;

    /// <summary>Returns the state and progress of a job. Error codes: UnknownJob.</summary>
    /// <param name="id">The job id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Redrive> GetAsync(long id, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "Get",
                    new RedrivesGetRequest { Id = id },
                    RedrivesGetResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Redrive;

    /// <summary>Lists plans and jobs, newest first.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<Redrive>> ListAsync(CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(Service + "List", new RedrivesListRequest(), RedrivesListResponse.Parser, isRepeatable: true, cancellationToken)
                .ConfigureAwait(false)
        ).Redrives;

    /// <summary>Waits until a job is no longer running, and returns its state.</summary>
    /// <param name="id">The job id.</param>
    /// <param name="onProgress">An optional callback that is invoked periodically with the job's progress.</param>
    /// <param name="cancellationToken">Cancels the wait. The job continues.</param>
    public async Task<Redrive> WaitAsync(long id, Action<Redrive>? onProgress = null, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Redrive now = await GetAsync(id, cancellationToken).ConfigureAwait(false);
            onProgress?.Invoke(now);
            if (now.State != RedriveState.Running)
            {
                return now;
            }

            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
