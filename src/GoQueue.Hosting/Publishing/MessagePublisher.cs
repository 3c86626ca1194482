using System.Diagnostics;
using GoQueue.Client;

namespace GoQueue.Hosting;

internal sealed class MessagePublisher(
    IGoQueueClient client,
    IGoQueueProducer producer,
    MessageEncoder encoder,
    IMessageSerializer serializer,
    StartupDeclarations declarations,
    HostSettings settings
) : IMessagePublisher
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    private TimeSpan DeliveryTimeout => settings.Options.Producer.DeliveryTimeout;

    public async Task<PublishResult> PublishAsync(
        string topic,
        object message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        if (options is { IsUnique: true, MessageId: null })
        {
            throw new ArgumentException("IsUnique requires a MessageId", nameof(options));
        }

        ProducerMessage encoded = encoder.Encode(message, options);
        await declarations.EnsureCompletedAsync(DeliveryTimeout, cancellationToken).ConfigureAwait(false);
        if (options is { Delay: not null } or { DeliverAt: not null })
        {
            return await PublishDelayedAsync(topic, encoded, options, cancellationToken).ConfigureAwait(false);
        }

        DeliveryReport report = await producer.SendAsync(topic, encoded, cancellationToken).ConfigureAwait(false);
        return new PublishResult(report.Partition, report.Offset, report.IsDuplicate) { MessageId = encoded.MessageId ?? report.MessageId };
    }

    public async Task<JobHandle> EnqueueAsync(
        string queue,
        object job,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        PublishOptions named = options ?? new PublishOptions();
        if (named is { MessageId: null, IsUnique: false, Replace: false })
        {
            named = named with { MessageId = await producer.NewMessageIdAsync(queue, cancellationToken).ConfigureAwait(false) };
        }

        PublishResult stored = await PublishAsync(queue, job, named, cancellationToken).ConfigureAwait(false);
        return new JobHandle(client.Jobs, queue, queue, named.MessageId!)
        {
            IsDuplicate = stored.IsDuplicate && options?.MessageId is not null, // A generated id can only match a retry of this call.
            PublishedAt = (stored.Partition, stored.Offset),
            Json = (serializer as JsonMessageSerializer)?.Options,
        };
    }

    /// <summary>A delayed publish bypasses the idempotent producer, so it needs its own retries and a message id.</summary>
    private async Task<PublishResult> PublishDelayedAsync(
        string topic,
        ProducerMessage message,
        PublishOptions options,
        CancellationToken cancellationToken
    )
    {
        string id = message.MessageId ?? await producer.NewMessageIdAsync(topic, cancellationToken).ConfigureAwait(false);
        message = message with { MessageId = id };
        if (message.IsUnique || message.Replace)
        {
            // The retries share one token, so that the job runs once even if it ends between two of them.
            message = message.WithUniqueToken(Guid.NewGuid().ToString("N"));
        }

        long started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                DelayedReport report = options.DeliverAt is { } deliverAt
                    ? await client.Delayed.PublishAsync(topic, message, deliverAt, cancellationToken).ConfigureAwait(false)
                    : await client.Delayed.PublishAsync(topic, message, options.Delay!.Value, cancellationToken).ConfigureAwait(false);
                return new PublishResult(report.Partition, report.Offset, report.IsDuplicate) { MessageId = message.MessageId };
            }
            catch (GoQueueException failure) when (failure.IsRetriable && Stopwatch.GetElapsedTime(started) < DeliveryTimeout)
            {
                await Task.Delay(RetryBackoff, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
