using System.Collections.Concurrent;
using GoQueue.Client.Producing;
using GoQueue.Core;

namespace GoQueue.Client.Transactions;

/// <summary>
/// Publishes the messages of one transaction at a time, in batches to the partition leaders. Batches carry idempotent sequence numbers, so
/// a retry after a lost response creates no duplicate.
/// </summary>
internal sealed class TransactionalProducer : IAsyncDisposable
{
    private readonly GoQueueProducer producer;
    private readonly ConcurrentDictionary<int, PublishedMessages> inFlight = new();
    private int lastNumber;

    /// <param name="create">Creates a producer with the given options.</param>
    /// <param name="client">The client's options.</param>
    public TransactionalProducer(Func<ProducerOptions, GoQueueProducer> create, GoQueueClientOptions client)
    {
        TimeSpan timeout = TimeSpan.FromTicks(Math.Min(client.RequestTimeout.Ticks * 2, TimeSpan.TicksPerDay));
        producer = create(
            new ProducerOptions
            {
                Linger = TimeSpan.Zero,
                Compression = client.TransactionCompression,
                BufferBytes = 65 << 20, // fits the largest message that a topic can allow
                OnDelivery = Delivered,
                DeliveryTimeout = timeout,
                MaxBlock = timeout,
                CloseTimeout = TimeSpan.FromSeconds(1),
            }
        );
    }

    public void Enter(long producerId, int epoch) =>
        producer.Enter(new ProducerTransaction(new ProducerIdentity(producerId, (short)epoch)));

    /// <summary>Fails the transaction's pending messages, so that none remain.</summary>
    public async Task LeaveAsync()
    {
        if (!inFlight.IsEmpty)
        {
            await producer
                .LeaveTransactionAsync(
                    new GoQueueException(ErrorCode.TransactionEnded, "the transaction ended before the message was acknowledged")
                )
                .ConfigureAwait(false);
            inFlight.Clear(); // calls whose messages were not all accepted
        }
    }

    /// <summary>Completes when all are stored; fails with the first failure.</summary>
    public async Task<IReadOnlyList<DeliveryReport>> SendAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        CancellationToken cancellationToken
    )
    {
        PublishedMessages sent = new(messages);
        int number = Interlocked.Increment(ref lastNumber);
        long firstTag = (long)number << 32;
        inFlight[number] = sent;
        try
        {
            int next = producer.EnqueueTogether(topic, messages, 0, firstTag);
            while (next < messages.Count)
            {
                // waits for buffer space or metadata
                await producer.EnqueueAsync(topic, messages[next], firstTag + next, cancellationToken).ConfigureAwait(false);
                next = producer.EnqueueTogether(topic, messages, next + 1, firstTag);
            }
        }
        catch (Exception rejection)
        {
            sent.Fail(rejection); // earlier messages are in flight and are settled when the transaction ends
        }

        return await sent.Reports.WaitOrLeaveAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => producer.DisposeAsync();

    private void Delivered(in BatchDelivery delivery)
    {
        int number = 0;
        PublishedMessages? sent = null;
        int duplicate = 0;
        for (int i = 0; i < delivery.Count; i++)
        {
            long tag = delivery.Tags[i];
            if (sent is null || (int)(tag >> 32) != number)
            {
                number = (int)(tag >> 32);
                inFlight.TryGetValue(number, out sent);
            }

            DeliveryReport report = new(
                delivery.Topic,
                delivery.Partition,
                delivery.BaseOffset < 0 ? -1 : delivery.BaseOffset + i,
                delivery.Timestamp,
                delivery.Replicas,
                delivery.Flushed
            );
            if (duplicate < delivery.Duplicates.Length && delivery.Duplicates[duplicate].Index == i)
            {
                DuplicateMessage first = delivery.Duplicates[duplicate++];
                report = report with { Offset = first.Offset, Timestamp = first.Timestamp, IsDuplicate = true };
            }

            if (sent?.Settle((int)tag, report, delivery.Error) == true)
            {
                inFlight.TryRemove(number, out _);
            }
        }
    }
}
