using GoQueue.Core;

namespace GoQueue.Client.DeadLetters;

/// <summary>
/// One redrive of the dead-lettered messages that exist at its start. Each message is republished and acknowledged in one transaction, so
/// it is redriven exactly once even if the run is interrupted.
/// </summary>
internal sealed class Redrive : IAsyncDisposable
{
    /// <summary>The maximum number of messages per transaction.</summary>
    private const int MaxPerTransaction = 500;

    /// <summary>After this idle time, the run checks whether any messages remain.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MinRedeliveryDelay = TimeSpan.FromSeconds(10);

    private readonly GoQueueClient client;
    private readonly ClientClock clock;
    private readonly string topic;
    private readonly RedriveOptions options;
    private readonly Dictionary<int, long> ends;
    private readonly long total;
    private readonly GoQueueGroupConsumer consumer;
    private readonly string transactionalId = $"redrive-{Guid.NewGuid():N}"; // other runs are not fenced
    private readonly List<(GroupMessage Message, DeadLetter Letter, string To)> taken = [];
    private readonly HashSet<(int Partition, long Offset)> staying = [];
    private readonly List<GroupMessage> held = []; // Skipped messages stay leased until the end to avoid repeated redelivery.
    private volatile Exception? failure;
    private long sent;
    private long redriven;
    private long left;
    private long tooOften;

    public Redrive(
        GoQueueClient client,
        GoQueueClientOptions clientOptions,
        string topic,
        RedriveOptions options,
        IReadOnlyList<ConsumerGroupPosition> positions
    )
    {
        this.client = client;
        this.topic = topic;
        this.options = options;
        clock = new ClientClock(clientOptions.Time);
        ends = positions.ToDictionary(position => position.Partition.Partition, position => position.End);
        total = positions.Sum(position => position.Lag);
        consumer = client.CreateGroupConsumer(new GroupConsumerOptions { Group = topic, Topics = [topic] });
    }

    private bool IsOver => failure is not null || sent + left + tooOften >= total || sent >= options.Max;

    public async Task<RedriveReport> RunAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync(enough.Token).GetAsyncEnumerator(CancellationToken.None);
        try
        {
            while (!IsOver && await NextAsync(messages, enough).ConfigureAwait(false) is { } message)
            {
                await TakeAsync(message, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            await SendAsync().ConfigureAwait(false);
            await messages.DisposeAsync().ConfigureAwait(false);
        }

        return failure is { } problem ? throw problem : new RedriveReport(redriven, left, tooOften);
    }

    /// <summary>Releases the skipped messages.</summary>
    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    /// <summary>Returns the next message, or null if none remain.</summary>
    private async Task<GroupMessage?> NextAsync(IAsyncEnumerator<GroupMessage> messages, CancellationTokenSource enough)
    {
        Task<bool> moving = messages.MoveNextAsync().AsTask();
        if (!moving.IsCompleted)
        {
            await SendAsync().ConfigureAwait(false); // no further message is ready
        }

        while (
            !moving.IsCompleted
            && await Task.WhenAny(moving, Task.Delay(Quiet, clock.Time, enough.Token)).ConfigureAwait(false) != moving
            && !enough.IsCancellationRequested
        )
        {
            if (await IsDrainedAsync(enough.Token).ConfigureAwait(false))
            {
                await enough.CancelAsync().ConfigureAwait(false);
                await ((Task)moving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return null;
            }
        }

        return await moving.ConfigureAwait(false) ? messages.Current : null;
    }

    /// <summary>
    /// Uses the group's lag to decide whether the run is complete. Not every offset holds a message, and messages nacked by an earlier run
    /// arrive late.
    /// </summary>
    private async Task<bool> IsDrainedAsync(CancellationToken cancellationToken)
    {
        await consumer.FlushAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<ConsumerGroupPosition> positions = await client
            .DeadLetters.CountAsync(topic, cancellationToken)
            .ConfigureAwait(false);
        if (failure is not null || positions.Sum(position => position.Lag) <= staying.Count)
        {
            return true;
        }

        // Nack the skipped messages to get below the in-flight limit. Their redelivery delay grows with the run's duration.
        held.ForEach(message => message.Nack(MinRedeliveryDelay + TimeSpan.FromTicks(Math.Min(clock.Ticks * 2, TimeSpan.TicksPerHour))));
        held.Clear();
        return false;
    }

    private async Task TakeAsync(GroupMessage message, CancellationToken cancellationToken)
    {
        DeadLetter deadLetter = new(message);
        string? to = options.To ?? deadLetter.Source?.Topic;
        bool isNew = message.Offset >= ends.GetValueOrDefault(message.Partition);
        bool isTooOften = deadLetter.Redrives >= options.MaxRedrives;
        if (isNew || to is null || isTooOften || options.Where?.Invoke(deadLetter) == false)
        {
            if (staying.Add((message.Partition, message.Offset)) && !isNew)
            {
                tooOften += isTooOften ? 1 : 0;
                left += isTooOften ? 0 : 1;
            }

            held.Add(message);
            return;
        }

        if (options.Rate is { } rate && TimeSpan.FromSeconds(sent / rate) - TimeSpan.FromTicks(clock.Ticks) is { Ticks: > 0 } early)
        {
            await SendAsync().ConfigureAwait(false);
            await Task.Delay(early, clock.Time, cancellationToken).ConfigureAwait(false);
        }

        sent++;
        taken.Add((message, deadLetter, to));
        if (taken.Count >= MaxPerTransaction)
        {
            await SendAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Redrives the collected messages in one transaction. If one is rejected, retries them individually up to that message. Never throws.
    /// </summary>
    private async Task SendAsync()
    {
        (GroupMessage, DeadLetter, string)[] all = [.. taken];
        taken.Clear();
        if (all.Length == 0 || failure is not null || await TrySendAsync(all).ConfigureAwait(false) is not { } problem)
        {
            return;
        }

        for (int i = 0; all.Length > 1 && problem is GoQueueException { IsRetriable: false } && i < all.Length && failure is null; i++)
        {
            await TrySendAsync([all[i]]).ConfigureAwait(false);
        }

        failure ??= problem;
    }

    /// <summary>Republishes and acknowledges the messages atomically. Returns the error, or null on success.</summary>
    private async Task<Exception?> TrySendAsync((GroupMessage Message, DeadLetter Letter, string To)[] together)
    {
        try
        {
            GoQueueTransaction transaction = await client.Transactions.BeginAsync(transactionalId).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                foreach (
                    IGrouping<string, (GroupMessage Message, DeadLetter Letter, string To)> topic in together.GroupBy(static one => one.To)
                )
                {
                    await transaction
                        .PublishAsync(topic.Key, [.. topic.Select(one => one.Letter.ToSend(isBack: options.To is null))])
                        .ConfigureAwait(false);
                }

                await transaction.AckAsync([.. together.Select(static one => one.Message)]).ConfigureAwait(false);
                await transaction.CommitAsync().ConfigureAwait(false);
            }
        }
        catch (Exception problem)
        {
            (GroupMessage message, _, string to) = together[0];
            failure ??=
                together.Length > 1 ? null
                : problem is GoQueueException refused
                    ? new GoQueueException(
                        refused.Code,
                        $"the message at offset {message.Offset} of partition {message.Partition} of '{topic}' cannot be stored in '{to}' and remains dead-lettered: {refused.Detail}",
                        refused
                    )
                : problem;
            return problem;
        }

        redriven += together.Length;
        foreach ((_, DeadLetter deadLetter, _) in together)
        {
            options.OnRedriven?.Invoke(deadLetter);
        }

        return null;
    }
}
