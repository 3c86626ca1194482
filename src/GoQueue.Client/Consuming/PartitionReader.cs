using System.Threading.Channels;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using GoQueue.Core.Records;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Consuming;

/// <summary>
/// Prefetches one partition through a subscription to the leader or to an in-sync replica in the same rack. Validates the batches, and
/// resumes at exactly the next offset after a connection failure or leader change. A seek replaces the reader.
/// </summary>
internal sealed partial class PartitionReader
{
    /// <summary>A response may exceed the requested size to hold one batch, so only the format's length field bounds it.</summary>
    private const int MaxMessageBytes = int.MaxValue - (1 << 20);

    /// <summary>Subtracted from the requested size, so that a 1 MiB response with its other fields fits a 1 MiB pooled array.</summary>
    private const int ResponseOverheadBytes = 128;

    /// <summary>How long to avoid a failed same-rack replica, unless the ISR changes first.</summary>
    private static readonly TimeSpan LongShun = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ShortShun = TimeSpan.FromSeconds(1);

    private readonly ReaderContext context;
    private readonly ChannelWriter<ReaderEvent> output;
    private readonly CancellationTokenSource stopping = new();
    private readonly StartPosition start;
    private long position = -1;
    private long end = long.MaxValue;
    private ConsumedEpochs epochs;
    private string? lostTopicId; // the topic ID before the truncation
    private LogTruncation? truncation; // set while searching for the exact divergence offset
    private Task running = Task.CompletedTask;
    private volatile Uri? reading;
    private bool isAtFollower;
    private volatile AvoidedReplica? shunned;
    private CancellationTokenSource? moving;

    public PartitionReader(
        ReaderContext context,
        int partition,
        StartPosition start,
        ConsumedEpochs epochs,
        ChannelWriter<ReaderEvent> output
    )
    {
        this.context = context;
        this.start = start;
        this.epochs = epochs;
        this.output = output;
        Partition = partition;
    }

    public string Topic => context.Options.Topic;

    public int Partition { get; }

    public TimeProvider Time => context.Client.Time;

    public bool IncludeExpired => context.Options.IncludeExpired;

    public bool IsCompacted => context.Catalog.Find(Topic)?.IsCompacted == true;

    public RecordReadLimits Limits => new(context.Options.MaxDecompressedBytes);

    /// <summary>
    /// Begins to read; with <see cref="ConsumerOptions.StopAtEnd"/> up to <paramref name="knownEnd"/> when that is known from before.
    /// </summary>
    public void Start(long? knownEnd) => running = Task.Run(() => RunAsync(knownEnd));

    /// <summary>Stops the reader. It emits no events afterwards.</summary>
    public async Task StopAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        stopping.Dispose();
    }

    /// <summary>Cancels the subscription if new metadata selects another node, even if the current node is unresponsive.</summary>
    public void LayoutChanged(TopicLayout layout)
    {
        if (reading is { } present && SourceIn(layout).Address is { } wanted && wanted != present)
        {
            Leave(Interlocked.Exchange(ref moving, null));
        }
    }

    /// <summary>The read loop. Never throws; failures are emitted as events.</summary>
    private async Task RunAsync(long? knownEnd)
    {
        for (int failures = 0; !stopping.IsCancellationRequested; )
        {
            try
            {
                isAtFollower = false;
                if (position < 0)
                {
                    await FindStartAsync(knownEnd).ConfigureAwait(false);
                }

                if (position >= end)
                {
                    output.TryWrite(new ReaderEvent(this, null, null));
                    return;
                }

                long before = position;
                try
                {
                    await SubscribeAsync().ConfigureAwait(false);
                }
                finally
                {
                    failures = position > before ? 0 : failures;
                }
            }
            catch (Exception problem) when (!stopping.IsCancellationRequested)
            {
                GoQueueException failure = GrpcChannel.Translate(reading, problem);
                if (isAtFollower && failure.Truncation is null)
                {
                    Shun(failure); // fall back to the leader after any follower error
                    continue;
                }

                if (failure.Code == ErrorCode.OffsetOutOfRange && await TryResetAsync(failure).ConfigureAwait(false))
                {
                    continue;
                }

                if (failure.Code == ErrorCode.LogTruncated && GoBack(failure.Divergence))
                {
                    continue;
                }

                if (!failure.IsRetriable)
                {
                    output.TryWrite(new ReaderEvent(this, null, truncation is { } found ? Truncated(found) : failure));
                    return;
                }

                if (!await FollowAsync(failure).ConfigureAwait(false))
                {
                    failures++;
                    context.Nodes.Log.Retrying("Reading topic", Topic, failure);
                    await PauseAsync(failures).ConfigureAwait(false);
                }
            }
            catch (Exception)
            {
                return; // ignore errors caused by stopping
            }
        }
    }

    /// <summary>
    /// Resolves the start position to an offset, so that with "latest" a reconnect before the first message skips nothing.
    /// </summary>
    private async Task FindStartAsync(long? knownEnd)
    {
        DateTimeOffset? time = start.Kind == StartKind.Time ? DateTimeOffset.FromUnixTimeMilliseconds(start.Value) : null;
        (PartitionOffsets offsets, Contracts.V1.GetOffsetsResponse ends) = await context
            .Admin.GetOffsetsAndEpochAsync(Topic, Partition, time, stopping.Token)
            .ConfigureAwait(false);
        end = context.Options.StopAtEnd ? knownEnd ?? EndOf(offsets) : long.MaxValue;
        position = start.Kind switch
        {
            StartKind.Earliest => offsets.LogStart,
            StartKind.Latest => EndOf(offsets),
            StartKind.Time => offsets.ForTime ?? EndOf(offsets),
            _ => start.Value,
        };
        epochs = start.Kind is StartKind.Latest or StartKind.Time ? ConsumedEpochs.At(position, ends) : epochs;
        context.Progress(Partition).Started(position, epochs, end, offsets);
    }

    /// <summary>Reads until the target end offset. Throws if the subscription fails first.</summary>
    private async Task SubscribeAsync()
    {
        TopicLayout layout = await context.Catalog.GetAsync(Topic).ConfigureAwait(false);
        (Uri? chosen, isAtFollower) = SourceIn(layout);
        Uri address = chosen ?? context.Nodes.Any;
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        using ITimer? back = WhenShunnedNoMore(ending);
        reading = address;
        Volatile.Write(ref moving, ending);
        try
        {
            if (context.Catalog.Find(Topic) is { } newest)
            {
                LayoutChanged(newest); // metadata may have changed before this subscription was registered
            }

            await SubscribeAsync(context.ChannelTo(address), layout.LeaderOf(Partition).Epoch, ending.Token).ConfigureAwait(false);
        }
        catch (Exception) when (ending.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            if (context.Catalog.Find(Topic) is { } now && SourceIn(now).Address is { } better && better != address)
            {
                return; // resume from the next offset on the new node
            }

            throw new GoQueueException(
                ErrorCode.NotLeader,
                $"{address.Authority} is no longer the leader of partition {Partition} of topic '{Topic}'"
            );
        }
        finally
        {
            Interlocked.CompareExchange(ref moving, null, ending);
        }
    }

    /// <param name="leaderEpoch">The leader epoch for which the channel was chosen; -1 if unknown.</param>
    private async Task SubscribeAsync(GrpcChannel channel, int leaderEpoch, CancellationToken cancellationToken)
    {
        SubscribeRequest request = new()
        {
            Topic = Topic,
            Partition = Partition,
            Offset = position,
            Format = SubscribeFormat.Batches,
            MaxBytes = context.Options.MaxResponseBytes - ResponseOverheadBytes,
            FromFollower = isAtFollower,
            Isolation =
                context.Options.Isolation == Isolation.Uncommitted ? Contracts.V1.Isolation.Uncommitted : Contracts.V1.Isolation.Committed,
        };
        if (epochs.LastEpoch >= 0)
        {
            request.LastEpoch = epochs.LastEpoch;
        }

        if (epochs.TopicId is { } read)
        {
            request.TopicId = read;
        }

        if (leaderEpoch >= 0)
        {
            request.LeaderEpoch = leaderEpoch;
        }

        string? credential = channel.CurrentCredential();
        IResponseStream responses = await channel
            .OpenStreamAsync("Subscribe", request, MaxMessageBytes, cancellationToken)
            .ConfigureAwait(false);
        await using (responses.ConfigureAwait(false))
        {
            try
            {
                await ReadAsync(responses, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException failure) when (channel.IsCredentialReplaced(failure.Code, credential))
            {
                // The caller subscribes again from the current position, with the new credential.
            }
        }
    }

    /// <summary>
    /// Chooses the in-sync replica in the consumer's rack, unless it failed recently and the ISR is unchanged; otherwise the leader. The
    /// address is null if neither is known.
    /// </summary>
    private (Uri? Address, bool IsFollower) SourceIn(TopicLayout layout)
    {
        Uri? leader = context.Catalog.AddressOf(layout, Partition);
        Uri? near = context.Options.Rack is { } rack ? context.Catalog.NearestOf(layout, Partition, rack) : null;
        return near is null || near == leader || (shunned is { } replica && replica.Holds(near, layout.InSyncOf(Partition), Time))
            ? (leader, false)
            : (near, true);
    }

    private void Shun(GoQueueException failure)
    {
        Uri address = reading!;
        if (failure.Code == ErrorCode.Unreachable)
        {
            context.Catalog.Avoid(address);
        }

        // A leader epoch mismatch resolves as soon as the metadata has propagated.
        TimeSpan time = failure.Code is ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch ? ShortShun : LongShun;
        shunned = new AvoidedReplica(
            address,
            context.Catalog.Find(Topic)?.InSyncOf(Partition) ?? [],
            Time.GetTimestamp() + (long)(time.TotalSeconds * Time.TimestampFrequency)
        );
    }

    /// <summary>
    /// While falling back to the leader, starts a timer that ends the subscription when the same-rack replica may be retried.
    /// </summary>
    private ITimer? WhenShunnedNoMore(CancellationTokenSource ending)
    {
        if (isAtFollower || shunned is not { } replica)
        {
            return null;
        }

        TimeSpan left = Time.GetElapsedTime(Time.GetTimestamp(), replica.Until);
        return left <= TimeSpan.Zero
            ? null
            : Time.CreateTimer(
                static state => Leave((CancellationTokenSource)state!),
                ending,
                left + TimeSpan.FromMilliseconds(1),
                Timeout.InfiniteTimeSpan
            );
    }

    /// <summary>Cancels a subscription asynchronously, because the caller may hold locks.</summary>
    private static void Leave(CancellationTokenSource? subscription) => subscription?.CancelInBackground();

    /// <summary>Looks up the leader after a failure. Returns true if the reader can retry immediately at a new leader.</summary>
    private async Task<bool> FollowAsync(GoQueueException failure)
    {
        if (failure.Leader is { } leader && context.Catalog.ApplyLeaderHint(Topic, Partition, leader))
        {
            return true;
        }

        Uri? before = reading;
        if (failure.Code == ErrorCode.Unreachable && before is not null)
        {
            context.Catalog.Avoid(before);
        }

        try
        {
            TopicLayout layout =
                failure.Code == ErrorCode.NotLeader
                && context.Catalog.Find(Topic) is { } told
                && context.Catalog.AddressOf(told, Partition) is { } known
                && known != before
                    ? told // the cached metadata already names the new leader
                    : await context.Catalog.RefreshAsync(Topic).WaitOrLeaveAsync(stopping.Token).ConfigureAwait(false);
            return context.Catalog.AddressOf(layout, Partition) is { } now && now != before;
        }
        catch (Exception)
        {
            return false; // the metadata refresh failed; the next attempt reports the error
        }
    }

    private async Task PauseAsync(int failures)
    {
        await Task.Delay(Backoff.After(failures, context.Client), Time, stopping.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
