using GoQueue.Contracts.V1;

namespace GoQueue.Client.DeadLetters;

/// <summary>
/// Selects dead-lettered messages with the application's predicate, and has the cluster redrive them in a series of jobs. Only the broker
/// can address a message to one group and check it against a compacted topic.
/// </summary>
internal sealed class FilteredRedrive(GoQueueClient client, string topic, RedriveOptions options)
{
    /// <summary>The broker's limits for one job.</summary>
    private const int MaxMessagesPerJob = 1000;
    private const double MaxRate = 1e6;

    private const long MaxBufferedBytes = 32 << 20;

    private readonly List<DeadLetter> selected = [];
    private long selectedBytes;
    private long redriven;
    private long tooOften;
    private long superseded;
    private GoQueueException? firstFailure;

    public async Task<RedriveReport> RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ConsumerGroupPosition> positions = await client
            .DeadLetters.CountAsync(topic, cancellationToken)
            .ConfigureAwait(false);
        await foreach (DeadLetter deadLetter in client.DeadLetters.PeekAsync(topic, cancellationToken).ConfigureAwait(false))
        {
            if (options.Where?.Invoke(deadLetter) == false)
            {
                continue;
            }

            selected.Add(deadLetter);
            selectedBytes += deadLetter.Message.Value?.Length ?? 0;
            if (selected.Count == MaxMessagesPerJob || selectedBytes >= MaxBufferedBytes || redriven + selected.Count >= options.Max)
            {
                await RedriveSelectedAsync(positions.Count, cancellationToken).ConfigureAwait(false);
            }

            if (redriven >= options.Max)
            {
                break;
            }
        }

        await RedriveSelectedAsync(positions.Count, cancellationToken).ConfigureAwait(false);
        long left = Math.Max(0, positions.Sum(static position => position.Lag) - redriven - tooOften - superseded);
        return firstFailure is null ? new RedriveReport(redriven, left, tooOften) { Superseded = superseded } : throw firstFailure;
    }

    private async Task RedriveSelectedAsync(int partitions, CancellationToken cancellationToken)
    {
        if (selected.Count == 0)
        {
            return;
        }

        Redrive job = await client.Redrives.PlanAsync(CreateRequest(partitions), cancellationToken).ConfigureAwait(false);
        if (job.Unread > 0)
        {
            throw new GoQueueException(
                Core.ErrorCode.Overloaded,
                $"the broker could not scan '{topic}' in time; redrive or discard its older messages first"
            );
        }

        // A peek also returns messages that an earlier run has redriven out of order.
        List<DeadLetter> pending =
            job.Letters == selected.Count ? selected : await FindPendingAsync(selected, cancellationToken).ConfigureAwait(false);
        if (pending.Count(static deadLetter => deadLetter.Source is not null) > job.Letters + job.TooOften)
        {
            firstFailure ??= new GoQueueException(
                Core.ErrorCode.UnknownTopic,
                $"messages remain in '{topic}' because their source topic does not exist, or this user may not publish to it"
            );
        }

        job = await RunJobAsync(job, cancellationToken).ConfigureAwait(false);
        redriven += job.Sent;
        tooOften += job.TooOften;
        superseded += job.Superseded;
        if (options.OnRedriven is { } onRedriven)
        {
            List<DeadLetter> remaining =
                job.Sent == pending.Count ? [] : await FindPendingAsync(pending, cancellationToken).ConfigureAwait(false);
            pending.Except(remaining).ToList().ForEach(onRedriven);
        }

        selected.Clear();
        selectedBytes = 0;
    }

    private RedrivesPlanRequest CreateRequest(int partitions)
    {
        RedrivesPlanRequest request = new()
        {
            Topic = topic,
            AllGroups = options.AllGroups,
            MaxRedrives = options.MaxRedrives,
            Ends = { new long[partitions] },
        };
        foreach (ConsumedMessage message in selected.Select(static deadLetter => deadLetter.Message))
        {
            request.Letters.Add(new RedriveLetter { Partition = message.Partition, Offset = message.Offset });
            request.Ends[message.Partition] = message.Offset + 1;
        }

        if (options.To is { } target)
        {
            request.TargetTopic = target;
        }

        if (options.Rate is { } rate)
        {
            request.Rate = Math.Min(rate, MaxRate);
        }

        return request;
    }

    private async Task<Redrive> RunJobAsync(Redrive job, CancellationToken cancellationToken)
    {
        try
        {
            await client.Redrives.StartAsync(job.Id, cancellationToken).ConfigureAwait(false);
            job = await client.Redrives.WaitAsync(job.Id, null, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Task cancelling = client.Redrives.CancelAsync(job.Id, CancellationToken.None);
            await cancelling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // fails if the job has just finished
            throw;
        }

        if (job is { State: RedriveState.Failed, Failures: [var first, ..] })
        {
            firstFailure ??= new GoQueueException((Core.ErrorCode)first.Code, job.Error);
        }
        else if (job.State != RedriveState.Done)
        {
            throw new GoQueueException(
                Core.ErrorCode.PreconditionFailed,
                job.HasError ? job.Error : $"another client stopped redrive {job.Id}"
            );
        }

        return job;
    }

    private async Task<List<DeadLetter>> FindPendingAsync(List<DeadLetter> deadLetters, CancellationToken cancellationToken)
    {
        List<DeadLetter> pending = [];
        try
        {
            foreach (DeadLetter deadLetter in deadLetters)
            {
                PartitionName partition = new(topic, deadLetter.Message.Partition);
                ConsumerGroupMessage message = await client
                    .Groups.DescribeMessageAsync(topic, partition, deadLetter.Message.Offset, cancellationToken)
                    .ConfigureAwait(false);
                if (message.State != ConsumerGroupMessageState.Done)
                {
                    pending.Add(deadLetter);
                }
            }
        }
        catch (GoQueueException unknown) when (unknown.Code == Core.ErrorCode.UnknownGroup)
        {
            return deadLetters; // nothing has been redriven yet
        }

        return pending;
    }
}
