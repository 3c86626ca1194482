using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// Writes buffered trace events in batches and serves queries from the files. Message details are read from the partition log instead of
/// being carried in the events.
/// </summary>
internal sealed class TraceWriter : IDisposable
{
    /// <summary>
    /// How long events are batched, since one write per event would dominate the cost. Short enough that their messages are still cached at
    /// full throughput.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Bytes of lines in one write.</summary>
    private const int WriteBytes = 1 << 20;

    /// <summary>Events of up to this many messages share their log reads. Otherwise every nack would decode a whole batch.</summary>
    private const int MaxSharedCount = 64;

    /// <summary>Messages whose events are taken from the backlog and read together.</summary>
    private const int SliceMessages = 1 << 16;

    /// <summary>How long a shutdown keeps writing the backlog. The rest is dropped and counted.</summary>
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(1);

    private const int MaxAnswerBytes = 4 << 20;

    private readonly TraceOptions options;
    private readonly TraceNotes notes;
    private readonly TraceStore store;
    private readonly TraceLines lines;
    private readonly TracedMessageReader messages;
    private readonly IMetadataLog metadata;
    private readonly BrokerEnvironment environment;
    private readonly ITurnScheduler disk;
    private readonly SemaphoreSlim turn = new(1, 1); // held by the loop, or by a query that flushes recent events
    private volatile Func<bool>? isStopOver;
    private long recorded;
    private long droppedAtStop;
    private bool hasFailed;

    public TraceWriter(NodeId self, TraceOptions options, TraceNotes notes, ILogDirectory directory, PartitionTable partitions, IMetadataLog metadata, BrokerEnvironment environment)
    {
        this.options = options;
        this.notes = notes;
        messages = new TracedMessageReader(partitions, IsOutOfTime);
        this.metadata = metadata;
        this.environment = environment;
        disk = environment.Openers ?? environment.Readers;
        store = new TraceStore(directory, options.MaxBytes);
        lines = new TraceLines(self.Value, LogOf);
        environment.Metrics.Observe("goqueue.tracing.size.bytes", "By", "Disk space used by trace events on this node.", () => store.Bytes);
        environment.Metrics.ObserveCount("goqueue.tracing.steps", "Trace events recorded by this node.", () => Volatile.Read(ref recorded));
        environment.Metrics.ObserveCount("goqueue.tracing.dropped.steps",
            "Trace events dropped because the backlog was full or the write failed.", () => notes.Dropped);
    }

    /// <summary>Limits the time for the remaining backlog. Call before <see cref="RunAsync"/> is cancelled.</summary>
    /// <param name="hurry">Cancelled when the shutdown has no time left.</param>
    public void BeginStop(CancellationToken hurry)
    {
        long began = environment.Time.GetTimestamp();
        isStopOver = () => hurry.IsCancellationRequested || environment.Time.GetElapsedTime(began) > StopGrace;
    }

    /// <summary>Runs until it is cancelled, then writes as much of the backlog as <see cref="BeginStop"/> allows.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (await notes.Reader.WaitToReadAsync(cancellationToken))
            {
                await WriteWaitingAsync();
                await Task.Delay(Pause, environment.Time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }

        await WriteWaitingAsync();
        if (droppedAtStop > 0)
        {
            Log.TracesDroppedAtStop(environment.Logger, droppedAtStop);
        }

        await disk.RunAsync(() =>
        {
            store.Close();
            return true;
        });
    }

    /// <summary>
    /// Serves a query, including all events that preceded it. Returns one line of node statistics, then the events, newest first.
    /// </summary>
    public async ValueTask<byte[]> AnswerAsync(TraceQuestion question)
    {
        await WriteWaitingAsync();
        return await disk.RunAsync(() => Find(question));
    }

    public void Dispose()
    {
        turn.Dispose();
        lines.Dispose();
    }

    private async ValueTask WriteWaitingAsync()
    {
        await turn.WaitAsync();
        try
        {
            // Events that arrive meanwhile are left for the next pass; otherwise a query could wait forever.
            for (int left = notes.Reader.Count; TakeSlice(left) is { Count: > 0 } slice; left -= slice.Count)
            {
                await AddAsync(slice);
            }

            await WriteAsync();
        }
        finally
        {
            turn.Release();
        }
    }

    private bool IsOutOfTime() => isStopOver?.Invoke() == true;

    private List<TraceNote> TakeSlice(int maxNotes)
    {
        List<TraceNote> slice = [];
        for (long count = 0; slice.Count < maxNotes && count < SliceMessages && notes.Reader.TryRead(out TraceNote? note);)
        {
            slice.Add(note);
            count += Math.Min(note.Count, MaxSharedCount);
        }

        return slice;
    }

    private async ValueTask AddAsync(List<TraceNote> slice)
    {
        MetadataImage image = metadata.Image;
        List<(TraceNote Note, TopicImage Topic)> events = [];
        foreach (TraceNote note in slice)
        {
            if (image.TryGetTopic(note.Partition.Topic, out TopicImage? topic)) // otherwise it was deleted
            {
                events.Add((Classified(note, topic, GroupOf(note, image)), topic));
            }
        }

        Dictionary<(TopicPartition, Offset), KeptFacts> facts = await messages.ReadFactsAsync(
            events.Where(one => NeedsMessages(one.Note, one.Topic) && SharesReads(one.Note)).Select(static one => one.Note));
        foreach ((TraceNote note, TopicImage topic) in events)
        {
            if (IsOutOfTime())
            {
                notes.Drop(note.Count);
                droppedAtStop += note.Count;
            }
            else if (!NeedsMessages(note, topic))
            {
                lines.Add(note, topic, GroupOf(note, image), []);
            }
            else if (SharesReads(note))
            {
                lines.AddKnown(note, topic, GroupOf(note, image), facts);
            }
            else
            {
                await AddFromLogAsync(note, topic, GroupOf(note, image));
            }

            if (lines.Written.Length >= WriteBytes)
            {
                await WriteAsync();
            }
        }
    }

    private static string? GroupOf(TraceNote note, MetadataImage image) =>
        note.Group is not { } id ? null : image.TryGetGroup(id, out GroupImage? found) ? found.Name : id.ToString();

    /// <summary>The group named after a dead-letter topic acknowledges to redrive (in a transaction) or to discard.</summary>
    private static TraceNote Classified(TraceNote note, TopicImage topic, string? group) =>
        note.Step == TraceStep.Acked && group == topic.Name && DeadLetterTopic.IsOne(topic.Name)
            ? note with { Step = note.IsInTransaction ? TraceStep.Redriven : TraceStep.Discarded }
            : note;

    /// <summary>Exporters need the trace context with every lease, because another leader may have stored the message.</summary>
    private bool NeedsMessages(TraceNote note, TopicImage topic) =>
        (options.Exporters.Count > 0 && note.Step == TraceStep.Leased) || TraceLines.NeedsMessages(note, topic.Settings.Tracing);

    private static bool SharesReads(TraceNote note) => note.Count <= MaxSharedCount && note.Bytes == 0;

    private async ValueTask AddFromLogAsync(TraceNote note, TopicImage topic, string? group)
    {
        List<FetchResult> reads = await messages.ReadBatchesAsync(note);
        try
        {
            lines.Add(note, topic, group, [.. reads.SelectMany(static read => read.Slices).Select(static slice => slice.Memory)]);
        }
        finally
        {
            reads.ForEach(static read => read.Dispose());
        }
    }

    private async ValueTask WriteAsync()
    {
        if (lines.Count == 0)
        {
            return;
        }

        ReadOnlyMemory<byte> written = lines.Written;
        IOException? failure = await disk.RunAsync(() => Append(written));
        if (failure is null)
        {
            Volatile.Write(ref recorded, recorded + lines.Count);
            foreach (ITraceExporter exporter in options.Exporters)
            {
                exporter.Export(written.Span);
            }
        }
        else
        {
            notes.Drop(lines.Count);
            if (!hasFailed)
            {
                Log.TracesNotWritten(environment.Logger, failure);
            }
        }

        hasFailed = failure is not null;
        lines.Clear();
    }

    private IOException? Append(ReadOnlyMemory<byte> written)
    {
        try
        {
            store.Append(written.Span);
            return null;
        }
        catch (IOException failure)
        {
            store.Close(); // the next write reopens the file
            return failure;
        }
    }

    private byte[] Find(TraceQuestion question)
    {
        TraceFilter filter = new(question);
        using MemoryStream found = new();
        int left = question.MaxLines;
        if (left > 0)
        {
            store.Visit(line =>
            {
                if (filter.Matches(line))
                {
                    found.Write(line);
                    found.WriteByte((byte)'\n');
                    left--;
                }

                return left > 0 && found.Length < MaxAnswerBytes;
            });
        }

        TraceNodeFigures figures = new() { Bytes = store.Bytes, MaxBytes = options.MaxBytes, Recorded = Volatile.Read(ref recorded), Dropped = notes.Dropped, Oldest = question.MaxLines > 0 ? 0 : store.FindOldest() };
        return [.. JsonSerializer.SerializeToUtf8Bytes(figures, TraceJson.Default.TraceNodeFigures), (byte)'\n', .. found.GetBuffer().AsSpan(0, (int)found.Length)];
    }

    private TraceLogId? LogOf(string topic, int partition) =>
        metadata.Image.TryGetTopic(topic, out TopicImage? found) && partition < found.Partitions.Count ? TraceLogId.Of(new TopicPartition(found.Id, new PartitionIndex(partition))) : null;
}
