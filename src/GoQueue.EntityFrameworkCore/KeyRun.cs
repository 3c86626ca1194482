using System.Diagnostics;
using System.Text;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Hosting;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// The rows of one topic and key in a batch, which are published one after another. Without a key, the rows of one
/// message id are a run, so that the last saved job replaces the others.
/// </summary>
/// <param name="isolation">Lets one rejected message at a time be published again.</param>
internal sealed class KeyRun(List<OutboxMessage> rows, SemaphoreSlim isolation)
{
    private readonly List<OutboxMessage> published = [];
    private long startedAt;
    private bool isVerified;
    private volatile bool awaitsIsolation;

    public OutboxMessage First => rows[0];

    public IReadOnlyList<OutboxMessage> Rows => rows;

    /// <summary>Never fails. Read the results only after it has completed.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>The time since the run started or the broker acknowledged one of its messages.</summary>
    public TimeSpan IdleTime => Stopwatch.GetElapsedTime(Volatile.Read(ref startedAt));

    /// <summary>True while the run waits for other rejected messages, and not for the broker.</summary>
    public bool AwaitsIsolation => awaitsIsolation;

    public IReadOnlyList<OutboxMessage> Published => published;

    /// <summary>The row at which the run ended, or null if it published all rows.</summary>
    public (OutboxMessage Row, Exception Error)? Failure { get; private set; }

    /// <summary>The rows that the broker certainly does not have, so that their retries need not search the topic.</summary>
    public IEnumerable<OutboxMessage> NotStored =>
        rows.Except(published).Where(row => isVerified ? row != Failure?.Row || IsRejection(Failure.Value.Error) : row.SentAt is null);

    public static (string Topic, string? Key, string? Id) KeyOf(OutboxMessage row) =>
        (row.Topic, row.Key, row.Key is null ? row.MessageId : null);

    /// <summary>Returns the partition that the producer chooses for the run's messages.</summary>
    public PartitionDescription PartitionIn(TopicDescription topic) =>
        topic.PartitionOf(Encoding.UTF8.GetBytes(First.Key ?? First.MessageId));

    /// <param name="stored">The search for rows that an earlier attempt has published; null if no row of the run is in doubt.</param>
    public void Start(IMessagePublisher publisher, Task<HashSet<OutboxMessage>>? stored, CancellationToken cancellationToken)
    {
        startedAt = Stopwatch.GetTimestamp();
        Completion = PublishAsync(publisher, stored, cancellationToken);
    }

    private static bool IsRejection(Exception error) =>
        error
            is ArgumentException
                or JsonException
                or GoQueueException
                {
                    Code: ErrorCode.UnknownTopic
                        or ErrorCode.InvalidTopicName
                        or ErrorCode.MessageTooLarge
                        or ErrorCode.SchemaMismatch
                        or ErrorCode.InvalidArgument
                };

    private static PublishOptions OptionsOf(OutboxMessage row)
    {
        Dictionary<string, string>? headers = JsonSerializer.Deserialize(row.Headers, OutboxJson.Default.Headers);
        headers?.Remove(OutboxWriter.SavedAtHeader);
        return new PublishOptions
        {
            Key = row.Key,
            MessageId = row.MessageId,
            Priority = row.Priority,
            Headers = headers,
            DeliverAt = row.DeliverAt is { } millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null,
        };
    }

    private async Task PublishAsync(IMessagePublisher publisher, Task<HashSet<OutboxMessage>>? stored, CancellationToken cancellationToken)
    {
        OutboxMessage current = First;
        try
        {
            HashSet<OutboxMessage>? found = stored is null ? null : await stored.ConfigureAwait(false);
            published.AddRange(rows.Where(row => found?.Contains(row) == true));
            isVerified = true;
            foreach (OutboxMessage row in rows.Where(row => found?.Contains(row) != true))
            {
                current = row;
                cancellationToken.ThrowIfCancellationRequested();
                await PublishRowAsync(publisher, row, cancellationToken).ConfigureAwait(false);
                published.Add(row);
                Volatile.Write(ref startedAt, Stopwatch.GetTimestamp());
            }
        }
        catch (Exception error)
        {
            Failure = (current, error);
        }
    }

    /// <summary>The broker rejects a whole batch for one invalid message, so only a second rejection is attributed to the row.</summary>
    private async Task PublishRowAsync(IMessagePublisher publisher, OutboxMessage row, CancellationToken cancellationToken)
    {
        try
        {
            await publisher.PublishAsync(row.Topic, row.Payload, OptionsOf(row), cancellationToken).ConfigureAwait(false);
            return;
        }
        catch (GoQueueException error)
            when (error.Code is ErrorCode.SchemaMismatch or ErrorCode.InvalidArgument or ErrorCode.MessageTooLarge)
        {
            awaitsIsolation = true;
        }

        await isolation.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            Volatile.Write(ref startedAt, Stopwatch.GetTimestamp());
            awaitsIsolation = false;
            await publisher.PublishAsync(row.Topic, row.Payload, OptionsOf(row), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            isolation.Release();
        }
    }
}
