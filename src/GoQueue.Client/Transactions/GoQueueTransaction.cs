using Google.Protobuf;
using GoQueue.Client.Errors;
using GoQueue.Client.Groups;
using GoQueue.Client.Telemetry;
using GoQueue.Client.Transactions;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client;

/// <summary>
/// A transaction. Its operations take effect atomically across all partitions when it commits. Its methods may be called concurrently, and
/// <see cref="CommitAsync"/> waits for those in flight. If an operation fails, the transaction can only be aborted; retry the work in a new
/// transaction.
/// </summary>
public sealed class GoQueueTransaction : IGoQueueTransaction, IAsyncDisposable
{
    private readonly GoQueueTransactions transactions;
    private readonly ClusterCaller caller;
    private readonly GoQueueClientOptions options;
    private readonly Transaction transaction;
    private readonly int timeoutMillis;
    private readonly UsedPartitions used;
    private readonly Lock gate = new();
    private readonly List<Task> inFlight = [];
    private Exception? failure;
    private TransactionalProducer? producer;
    private bool isEnded;

    internal GoQueueTransaction(
        GoQueueTransactions transactions,
        ClusterCaller caller,
        GoQueueClientOptions options,
        Transaction transaction,
        int timeoutMillis,
        UsedPartitions used
    )
    {
        this.transactions = transactions;
        this.caller = caller;
        this.options = options;
        this.transaction = transaction;
        this.timeoutMillis = timeoutMillis;
        this.used = used;
    }

    /// <summary>The transactional id, which identifies the producer.</summary>
    public string TransactionalId => transaction.TransactionalId;

    /// <summary>Publishes a message that becomes visible to consumers when the transaction commits.</summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="message">The message.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public async Task<DeliveryReport> PublishAsync(string topic, ProducerMessage message, CancellationToken cancellationToken = default) =>
        (await PublishAsync(topic, [message], cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Publishes messages to one topic. A call with many messages costs little more than a call with one.</summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="messages">Each partition stores its messages in this order, whatever their priorities.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public Task<IReadOnlyList<DeliveryReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        CancellationToken cancellationToken = default
    ) =>
        messages.Count == 0
            ? Task.FromResult<IReadOnlyList<DeliveryReport>>([])
            : DoAsync(async () =>
            {
                producer ??= transactions.TakeProducer(transaction); // guarded by gate
                IReadOnlyList<DeliveryReport> stored = await producer.SendAsync(topic, messages, cancellationToken).ConfigureAwait(false);
                used.Add(stored);
                return stored;
            });

    /// <summary>
    /// Publishes a delayed message if the transaction commits. If the commit happens after the delivery time, the message is delivered
    /// immediately.
    /// </summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="message">The message.</param>
    /// <param name="deliverAt">The earliest delivery time.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public Task<DelayedReport> PublishDelayedAsync(
        string topic,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    )
    {
        return DoAsync(async () => (await MessageSpans.SendDelayedAsync(topic, [message], SendAsync).ConfigureAwait(false))[0]);

        async Task<IReadOnlyList<DelayedReport>> SendAsync(IReadOnlyList<ProducerMessage> traced)
        {
            DelayedMessage delayed = new()
            {
                Message = WireMessage.Of(traced[0]),
                DeliverAtMs = Math.Max(0, deliverAt.ToUnixTimeMilliseconds()),
            };
            DelayedPublishRequest request = new()
            {
                Topic = topic,
                Transaction = transaction,
                Messages = { delayed },
            };
            if (message.Partition is { } asked)
            {
                request.Partition = asked;
            }

            DelayedPublishResponse response = await CallAsync(
                    "/goqueue.v1.Delayed/Publish",
                    request,
                    DelayedPublishResponse.Parser,
                    cancellationToken
                )
                .ConfigureAwait(false);
            PublishResult result = response.Results[0];
            used.Add(new PartitionName(topic, result.Partition));
            return [new DelayedReport(topic, result.Partition, result.Offset) { MessageId = message.MessageId }];
        }
    }

    /// <summary>Cancels a delayed message if the transaction commits. Error codes: AlreadyDelivered.</summary>
    /// <param name="delayed">The report returned when the message was published.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public Task CancelDelayedAsync(DelayedReport delayed, CancellationToken cancellationToken = default)
    {
        DelayedCancelRequest request = new()
        {
            Topic = delayed.Topic,
            Partition = delayed.Partition,
            Offset = delayed.Offset,
            Transaction = transaction,
        };
        return DoAsync(() => CallAsync("/goqueue.v1.Delayed/Cancel", request, DelayedCancelResponse.Parser, cancellationToken));
    }

    /// <summary>
    /// Acknowledges messages of one group consumer if the transaction commits. If it aborts, the messages are redelivered. They stay leased
    /// to this consumer until the transaction ends, however long that takes. LeaseExpired, UnknownReceipt or FencedMember means that
    /// another consumer has one of the messages, so the transaction must not be committed.
    /// </summary>
    /// <param name="messages">At most 10000 messages.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public Task AckAsync(IReadOnlyCollection<GroupMessage> messages, CancellationToken cancellationToken = default) =>
        messages.Count == 0
            ? Task.CompletedTask
            : DoAsync(async () =>
            {
                GroupMessage[] inOrder =
                [
                    .. messages
                        .OrderBy(static one => one.Lease.TopicId, StringComparer.Ordinal)
                        .ThenBy(static one => one.Partition)
                        .ThenBy(static one => one.Offset),
                ];
                Array.ForEach(inOrder, static one => one.Lease.Partition.Commits.Returned(one.Offset)); // The transaction can abort.
                if (Array.Find(inOrder, static one => !one.Lease.TryClose(one.Offset)) is { } gone)
                {
                    throw new GoQueueException(
                        ErrorCode.UnknownReceipt,
                        $"the message at offset {gone.Offset} of partition {gone.Lease.Partition.Name} was already settled, or its partition was reassigned"
                    );
                }

                Array.ForEach(inOrder, message => used.Add(message.Lease.Partition.Name));
                GroupMessage[] plain = Array.FindAll(inOrder, static one => one.Result is null);
                List<Task> requests = plain.Length > 0 ? [SendAckAsync(plain, cancellationToken)] : [];
                foreach (GroupMessage[] some in inOrder.Where(static one => one.Result is not null).Chunk(SettleBatcher.MaxResultsInFlight))
                {
                    // Continue after a failure, so that the abort releases all messages.
                    requests.Add(Task.WhenAll(some.Select(one => SendAckAsync([one], cancellationToken))));
                    await requests[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                await Task.WhenAll(requests).ConfigureAwait(false);
                return inOrder;
            });

    /// <summary>Commits an offset for a group that has no members, if the transaction commits.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="offset">The next offset to read.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    public Task CommitOffsetAsync(string group, string topic, int partition, long offset, CancellationToken cancellationToken = default)
    {
        GroupsCommitRequest request = new()
        {
            Group = group,
            Transaction = transaction,
            Offsets =
            {
                new CommittedOffset
                {
                    Topic = topic,
                    Partition = partition,
                    Offset = offset,
                },
            },
        };
        return DoAsync(() => CallAsync("/goqueue.v1.Groups/Commit", request, GroupsCommitResponse.Parser, cancellationToken));
    }

    /// <summary>
    /// Commits the transaction. If one of its operations failed, this method aborts the transaction and throws that failure. The client
    /// retries the commit until the outcome is known. After OutcomeUnknown or Timeout, call
    /// <see cref="GoQueueTransactions.DescribeAsync"/>, or begin a new transaction with the same id, which aborts this one if it is still
    /// open.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be committed.</param>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        await Task.WhenAll(Close()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await GiveBackProducerAsync().ConfigureAwait(false);
        if (failure is { } first)
        {
            await transactions
                .EndAsync(transaction, timeoutMillis, used.Kept(), isCommit: false, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(first);
        }

        await transactions.EndAsync(transaction, timeoutMillis, used.Kept(), isCommit: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Aborts the transaction. None of its operations takes effect.</summary>
    /// <param name="cancellationToken">Cancels the wait. The transaction is still aborted, at the latest when it times out.</param>
    public async Task AbortAsync(CancellationToken cancellationToken = default)
    {
        Task[] rest = Close();
        await (producer?.LeaveAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await Task.WhenAll(rest).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await GiveBackProducerAsync().ConfigureAwait(false);
        await transactions.EndAsync(transaction, timeoutMillis, used.Kept(), isCommit: false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Aborts the transaction unless it has ended. Never throws: if the abort fails, the broker aborts the transaction when it times out.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!isEnded)
        {
            await AbortAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="inOrder">Messages without results, or one message with a result.</param>
    private async Task SendAckAsync(GroupMessage[] inOrder, CancellationToken cancellationToken)
    {
        SettleBatcher batcher = inOrder[0].Lease.Batcher;
        LeasePart[] parts = Parts(inOrder);
        GroupsAckRequest request = new()
        {
            Group = batcher.Group,
            Transaction = transaction,
            Leases = { SettleRequest.Leases(parts) },
        };
        if (inOrder[0].Result is { } result)
        {
            request.Result = result;
        }

        try
        {
            GroupsAckResponse response = await CallAsync("/goqueue.v1.Groups/Ack", request, GroupsAckResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            if (response.Results.FirstOrDefault(static one => one.Error != 0) is { } refused)
            {
                throw Refused((int)refused.Error, refused.Detail);
            }
        }
        catch (GoQueueException rejected) when (request.HasResult && SettleBatcher.RejectsResult(rejected))
        {
            batcher.Report(parts[0], rejected);
            await batcher.NackRejectedResultAsync(parts[0], rejected).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Retries a call only if it certainly had no effect, because a duplicate operation would be committed twice.</summary>
    private async Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse>
    {
        long started = options.Time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await caller.CallAsync(method, request, parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException refused) when (HadNoEffect(refused) && options.Time.GetElapsedTime(started) < options.RequestTimeout)
            {
                caller.Nodes.Log.Retrying("The transaction request", method, refused);
                await Task.Delay(Backoff.After(failures, options), options.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs a part of the transaction, and remembers it when it fails.</summary>
    private Task<T> DoAsync<T>(Func<Task<T>> work)
    {
        lock (gate)
        {
            if (isEnded)
            {
                throw new InvalidOperationException(
                    $"transaction {transaction.ProducerId}/{transaction.Epoch} of {TransactionalId} has already ended; begin a new one"
                );
            }

            Task<T> running = TrackFailureAsync(work);
            inFlight.RemoveAll(static task => task.IsCompleted);
            inFlight.Add(running);
            return running;
        }
    }

    private async Task<T> TrackFailureAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            Interlocked.CompareExchange(ref failure, problem, null);
            throw;
        }
    }

    private async Task GiveBackProducerAsync()
    {
        if (Interlocked.Exchange(ref producer, null) is { } used)
        {
            await used.LeaveAsync().ConfigureAwait(false);
            await transactions.GiveBackAsync(used).ConfigureAwait(false);
        }
    }

    private Task[] Close()
    {
        lock (gate)
        {
            isEnded = true;
            return [.. inFlight];
        }
    }

    /// <summary>Merges consecutive messages of the same lease into ranges.</summary>
    private static LeasePart[] Parts(GroupMessage[] inOrder)
    {
        List<LeasePart> parts = [];
        foreach (GroupMessage message in inOrder)
        {
            if (parts.Count > 0 && parts[^1] is var last && last.Run == message.Lease && last.First + last.Count == message.Offset)
            {
                parts[^1] = last with { Count = last.Count + 1 };
            }
            else
            {
                parts.Add(new LeasePart(message.Lease, message.Offset, 1));
            }
        }

        return [.. parts];
    }

    private static bool HadNoEffect(GoQueueException failure) =>
        failure.IsRetriable
        && !ErrorCodes.IsOutcomeUnknown(failure.Code)
        && (failure.Code != ErrorCode.Unreachable || GrpcChannel.NeverConnected(failure));

    private static GoQueueException Refused(int code, string detail)
    {
        Error error = ErrorNames.OfNumber(code, detail);
        return new GoQueueException(error.Code, error.Detail);
    }
}
