using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Client.Groups;
using GoQueue.Core;
using GoQueue.Core.Text;

namespace GoQueue.Client;

/// <summary>
/// A message leased to a group consumer. No other consumer of the group receives it until it is settled or the lease ends. Settle it once,
/// from any thread; only the first call has an effect. The settle methods only queue the settlement. The consumer sends it immediately if
/// no request is in flight, and otherwise with the next request.
/// </summary>
[JsonConverter(typeof(GroupMessageJsonConverter))]
public sealed class GroupMessage : ConsumedMessage
{
    private readonly LeaseRun? lease;
    private readonly DetachedLease? detached;
    private int hasNewProgress;
    private ArgumentException? resultTooLarge;

    internal GroupMessage(LeaseRun lease, in MessageView view)
        : base(lease.Partition.Name.Topic, lease.Partition.Name.Partition, view)
    {
        this.lease = lease;
    }

    internal GroupMessage(string topic, in ProducerMessage content, long offset, DetachedLease detached)
        : base(topic, content, offset)
    {
        this.detached = detached;
        IsLastLocalAttempt = detached.Attempt >= content.MaxAttempts;
    }

    /// <summary>The delivery attempt: 1 for the first delivery to the group, incremented by each failed delivery.</summary>
    public int Attempt => detached?.Attempt ?? (Lease.Attempt + LocalFailures);

    /// <summary>Whether a failure of this attempt reaches the attempt limit. The broker reports it from format level 6.</summary>
    public bool IsLastAttempt => IsLastLocalAttempt || lease?.IsLastAttempt == true;

    /// <summary>Whether this consumer has acknowledged, nacked, released or rejected the message, or has lost its partition.</summary>
    public bool IsSettled => detached?.IsSettled ?? !Lease.IsOpen(Offset);

    /// <summary>How the application settled the message with a method of this class, or null if it has not.</summary>
    public MessageOutcome? Outcome { get; private set; }

    /// <summary>Whether <see cref="GoQueueGroupConsumer.RunAsync"/> cancelled the message's handler because the lease was lost.</summary>
    public bool IsLeaseLost { get; internal set; }

    /// <summary>
    /// Whether an operator has cancelled the job. The consumer learns of it with the next lease renewal, and
    /// <see cref="GoQueueGroupConsumer.RunAsync"/> then cancels the handler's token. Any settlement ends the job permanently.
    /// </summary>
    public bool IsCancelled => lease?.IsCancelled(Offset) == true;

    /// <summary>The last text passed to <see cref="ReportProgress"/>, or null.</summary>
    public string? Progress { get; private set; }

    /// <summary>The JSON text from <see cref="SetResult"/>, or null.</summary>
    public string? Result { get; internal set; }

    internal LeaseRun Lease => lease ?? throw new InvalidOperationException("a message from GoQueueModelFactory has no lease");

    /// <summary>Whether the consumer lost the lease before the application settled the message, which will be redelivered.</summary>
    internal bool IsTakenAway => Lease.IsLost(Offset);

    /// <summary>The bytes charged to the prefetch limit.</summary>
    internal int Bytes => (Key?.Length ?? 0) + (Value?.Length ?? 0);

    /// <summary>The failed attempts that only <see cref="OrderedRetries"/> has counted.</summary>
    internal int LocalFailures { get; set; }

    /// <summary>Whether the consumer's own retries have reached the last attempt.</summary>
    internal bool IsLastLocalAttempt { get; set; }

    /// <summary>The next message of the same key that waits for this one.</summary>
    internal GroupMessage? Follower { get; set; }

    /// <summary>
    /// Acknowledges the message, so that it is not redelivered to the group. Failures are reported to
    /// <see cref="GroupConsumerOptions.OnSettleFailed"/>.
    /// </summary>
    public void Ack() => Settle(SettlementOperation.AckWith(Result));

    /// <summary>
    /// Acknowledges the message and waits for confirmation, after which the message is not redelivered to the group. There is one
    /// exception: if the connection fails and the broker no longer knows the lease, the call succeeds but the message may be redelivered.
    /// </summary>
    /// <exception cref="GoQueueException">
    /// The acknowledgement failed, and the message will be redelivered: LeaseExpired, UnknownReceipt, FencedMember, or another
    /// non-retriable error.
    /// </exception>
    public async Task AckAsync()
    {
        if (detached is not null)
        {
            Ack();
            return;
        }

        Outcome ??= MessageOutcome.Acknowledged;
        SettleBatch batch = Lease.Settle(Offset, SettlementOperation.AckWith(Result))
            ?? throw new GoQueueException(
                ErrorCode.UnknownReceipt,
                $"the message at offset {Offset} of partition {Lease.Partition.Name} was already settled, or its partition was reassigned"
            );
        if (await batch.OutcomeAsync(Lease, Offset).ConfigureAwait(false) is { } failure)
        {
            throw failure.Copy();
        }
    }

    /// <summary>
    /// Reports that processing failed. The message is redelivered after a backoff, and dead-lettered when it reaches the topic's maximum
    /// number of attempts.
    /// </summary>
    /// <param name="delay">The redelivery delay, at most 7 days, or null for the topic's retry backoff.</param>
    /// <param name="reason">Stored with the dead-lettered message, truncated to 1000 characters.</param>
    public void Nack(TimeSpan? delay = null, string? reason = null)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay ?? TimeSpan.Zero, TimeSpan.FromDays(7));
        ArgumentOutOfRangeException.ThrowIfLessThan(delay ?? TimeSpan.Zero, TimeSpan.Zero);
        Return(SettlementOperation.Nack(delay, reason));
    }

    /// <summary>
    /// Reports that processing failed and requests redelivery at a given time, such as the <c>Retry-After</c> time of a web service.
    /// </summary>
    /// <param name="deliverAt">
    /// The redelivery time by the broker's clock, at most 7 days ahead. A time in the past redelivers immediately.
    /// </param>
    /// <param name="reason">Stored with the dead-lettered message, truncated to 1000 characters.</param>
    public void Nack(DateTimeOffset deliverAt, string? reason = null) => Return(SettlementOperation.Nack(deliverAt, reason));

    /// <summary>Postpones the message without using an attempt, for example after an HTTP 429 response.</summary>
    /// <param name="delay">The redelivery delay, at most 7 days.</param>
    /// <param name="reason">Shown with the job, truncated to 1000 characters.</param>
    public void Snooze(TimeSpan delay, string? reason = null)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, TimeSpan.FromDays(7));
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        Return(SettlementOperation.Snooze(delay, reason));
    }

    /// <summary>
    /// Sets the text that operators see with the running job. The consumer sends the latest text about once a second, or with
    /// <see cref="Extend"/> once automatic renewal has stopped.
    /// </summary>
    /// <param name="progress">Such as <c>300 of 1200 rows</c>; truncated to 256 characters.</param>
    public void ReportProgress(string progress)
    {
        ArgumentNullException.ThrowIfNull(progress);
        Progress = BoundedText.Cut(progress, ProgressReports.MaxLength);
        if (lease is not null && Interlocked.Exchange(ref hasNewProgress, 1) == 0)
        {
            lease.Progress.Add(this);
        }
    }

    /// <summary>
    /// Sets the job's result, which the broker stores atomically with the acknowledgement. If the topic has no
    /// <see cref="TopicConfiguration.JobHistory"/>, the acknowledgement and the attempt fail.
    /// </summary>
    /// <param name="value">At most 4096 bytes as JSON.</param>
    /// <param name="json">Null uses camel-case names.</param>
    /// <exception cref="ArgumentException">
    /// The result is too large. If the exception leaves a handler, the job is dead-lettered without further attempts.
    /// </exception>
    /// <exception cref="InvalidOperationException">The message is already settled.</exception>
    public void SetResult<T>(T value, JsonSerializerOptions? json = null)
    {
        if (IsSettled && lease?.IsLost(Offset) != true)
        {
            throw new InvalidOperationException("The message is already settled; set the result before the acknowledgement");
        }

        string encoded = ResultJson.Encode(value, json);
        if (Encoding.UTF8.GetByteCount(encoded) is > ResultJson.MaxBytes and int bytes)
        {
            throw resultTooLarge = new ArgumentException(
                $"The result has {bytes} bytes as JSON; the limit is {ResultJson.MaxBytes}: "
                    + "store the data elsewhere and return a reference",
                nameof(value)
            );
        }

        Result = encoded;
    }

    /// <summary>Reports a permanent failure. The message is dead-lettered immediately.</summary>
    /// <param name="reason">Stored with the dead-lettered message, truncated to 1000 characters.</param>
    public void Reject(string? reason = null) => Settle(SettlementOperation.Reject(reason));

    /// <summary>
    /// Sets the lease to expire after the given time from now, at most 12 hours, and stops automatic renewal
    /// (<see cref="GroupConsumerOptions.RenewFor"/>). Zero releases the message immediately, which does not count as a failed attempt.
    /// </summary>
    public void Extend(TimeSpan visibility)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(visibility, TimeSpan.FromHours(12));
        ArgumentOutOfRangeException.ThrowIfLessThan(visibility, TimeSpan.Zero);
        if (visibility == TimeSpan.Zero)
        {
            Return(SettlementOperation.GiveBack);
        }
        else if (lease?.IsOpen(Offset) == true)
        {
            Lease.Extend(Offset, visibility, Progress);
        }
    }

    /// <summary>
    /// Releases the message after a delay, without counting a failed attempt. The message counts towards this consumer's in-flight
    /// limit until the delay ends.
    /// </summary>
    /// <param name="delay">At most an hour. Disposing the consumer ends the delay.</param>
    public void ReleaseAfter(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        Outcome ??= MessageOutcome.Released;
        detached?.Settle(Settlement.GiveBack);
        lease?.Partition.Commits.Returned(Offset);
        if (lease?.TryClose(Offset) == true)
        {
            lease.Returned?.Add(this);
            lease.Batcher.DelayedReleases.Add(this, delay);
        }
    }

    /// <summary>
    /// Releases a message that another consumer of the group should process, without counting a failed attempt. The consumer holds the
    /// message for up to 1.5 s, and after the release starts no poll for up to 0.5 s. The message returns if no other consumer takes it.
    /// </summary>
    public void ReleaseToOthers() => ReleaseAfter(lease?.Batcher.DelayedReleases.Window.Reserve() ?? TimeSpan.Zero);

    internal string? TakeProgress()
    {
        Interlocked.Exchange(ref hasNewProgress, 0);
        return Progress;
    }

    /// <summary>Dead-letters the message if its handler failed on a result that is too large. A retry would only repeat the work.</summary>
    internal bool TryRejectForResult(Exception problem)
    {
        if (resultTooLarge is not { } cause || problem.GetBaseException() != cause)
        {
            return false;
        }

        Reject(cause.Message);
        return true;
    }

    /// <summary>Like <see cref="Ack"/>, but the next poll carries the acknowledgement if it can.</summary>
    internal void AckWithPoll(PollAcks acks, TimeSpan handlerTime)
    {
        Outcome ??= MessageOutcome.Acknowledged;
        if (Result is not null)
        {
            acks.Skip();
            Ack();
        }
        else if (!acks.TryAdd(Lease, Offset, handlerTime))
        {
            Ack();
        }
    }

    private void Return(in SettlementOperation operation)
    {
        if (lease?.IsOpen(Offset) == true)
        {
            Lease.Returned?.Add(this);
        }

        Settle(operation);
    }

    private void Settle(in SettlementOperation operation)
    {
        Outcome ??= DetachedLease.OutcomeOf(operation.Settlement);
        if (operation.Settlement != Settlement.Ack)
        {
            lease?.Partition.Commits.Returned(Offset);
        }

        lease?.Settle(Offset, operation);
        detached?.Settle(operation.Settlement);
    }
}
