using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Produce;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Cluster;

/// <summary>Prints the messages in the <c>lost-*.batches</c> files that a replica writes before it truncates its log.</summary>
/// <param name="readsLog">Whether to print the segments instead, for a topic that the metadata has lost.</param>
internal sealed class TruncatedRecords(string topic, ResultWriter results, bool readsLog)
{
    private const int SegmentHeaderBytes = 4096;
    private const short AbortMarker = 0;
    private const short CommitMarker = 1;

    public int Files { get; private set; }

    public long Messages { get; private set; }

    /// <summary>The printed messages whose transaction has no marker in their file.</summary>
    public long Undecided { get; private set; }

    /// <summary>The state records, which are not printed.</summary>
    public long Internal { get; private set; }

    /// <summary>Prints the files of a topic, in the order of partitions and offsets. Includes quarantined directories.</summary>
    /// <exception cref="CommandFailure">A file is corrupt.</exception>
    public void PrintAll(string partitions, string topicId)
    {
        IEnumerable<(string Path, int Partition)> files =
            from folder in Directory.EnumerateDirectories(partitions, topicId + "-*")
            from path in Directory.EnumerateFiles(folder, readsLog ? "*.log" : "lost-*.batches")
            let partition = (int)NumberIn(folder)
            orderby partition, NumberIn(path), Path.GetFileName(path)
            select (path, partition);
        foreach ((string path, int partition) in files)
        {
            Dictionary<long, bool> outcomes = FindOutcomes(path);
            foreach (byte[] batch in Batches(path))
            {
                Print(batch, partition, outcomes);
            }

            Files++;
        }
    }

    /// <summary>Returns the number after the first dash of a file or directory name.</summary>
    private static long NumberIn(string path) =>
        long.TryParse(Path.GetFileName(path).Split('-', '.')[1], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? number
            : 0;

    /// <summary>Returns whether each transactional batch was committed, by its base offset.</summary>
    private Dictionary<long, bool> FindOutcomes(string path)
    {
        Dictionary<long, bool> outcomes = [];
        Dictionary<ProducerId, List<long>> open = [];
        foreach (byte[] batch in Batches(path))
        {
            RecordBatchHeader header = new(batch);
            if (header is { IsTransactional: true, IsControl: false })
            {
                open.TryAdd(header.ProducerId, []);
                open[header.ProducerId].Add(header.BaseOffset.Value);
            }
            else if (TypeOf(batch) is { } type and (AbortMarker or CommitMarker) && open.Remove(header.ProducerId, out List<long>? ended))
            {
                ended.ForEach(offset => outcomes[offset] = type == CommitMarker);
            }
        }

        return outcomes;
    }

    /// <summary>Returns the type of a control batch, or null for a batch of messages.</summary>
    private static short? TypeOf(byte[] batch) =>
        new RecordBatchHeader(batch) is { IsControl: true, RecordCount: > 0 }
        && RecordBatchReader.RecordAt(batch, 0).Key is { Length: >= 4 } key
            ? BinaryPrimitives.ReadInt16BigEndian(key[2..])
            : null;

    private IEnumerable<byte[]> Batches(string path)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Position = readsLog ? SegmentHeaderBytes : 0;
        byte[] head = new byte[RecordBatchLayout.HeaderSize];
        while (file.Position < file.Length)
        {
            long position = file.Position;
            long size =
                file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length ? new RecordBatchHeader(head).TotalSize : 0;
            if (readsLog && !head.AsSpan().ContainsAnyExcept((byte)0))
            {
                yield break; // the preallocated end of a segment
            }

            byte[] batch = size >= head.Length && size <= Math.Min(file.Length - position, Array.MaxLength) ? new byte[size] : [];
            file.Position = position;
            file.ReadExactly(batch);
            if (batch.Length == 0 || RecordBatchValidator.ValidateStored(batch) is not null)
            {
                throw CommandFailure.Refused(
                    $"{path} is corrupt at byte {position}",
                    "export the copy of another replica, or move this file away"
                );
            }

            yield return batch;
        }
    }

    private void Print(byte[] batch, int partition, Dictionary<long, bool> outcomes)
    {
        RecordBatchHeader header = new(batch);
        if (header.IsControl)
        {
            Internal += TypeOf(batch) is AbortMarker or CommitMarker ? 0 : header.RecordCount;
            return;
        }

        bool isDecided = outcomes.TryGetValue(header.BaseOffset.Value, out bool isCommitted);
        if (isDecided && !isCommitted)
        {
            return;
        }

        Messages += header.RecordCount;
        Undecided += header.IsTransactional && !isDecided ? header.RecordCount : 0;
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        foreach (Record record in reader)
        {
            List<RecordHeader> headers = [];
            foreach (RecordHeaderView view in record.Headers)
            {
                headers.Add(new RecordHeader(Encoding.UTF8.GetString(view.Key), view.Value.ToArray(), view.ValueIsNull));
            }

            results.WriteOneOfMany(
                MessageJson.Of(
                    new PrintedMessage
                    {
                        Topic = topic,
                        Partition = partition,
                        Offset = record.Offset.Value,
                        Timestamp = record.Timestamp.Value,
                        Key = record.Key,
                        KeyIsNull = record.KeyIsNull,
                        Value = record.Value,
                        ValueIsNull = record.ValueIsNull,
                        Headers = CopiedHeaders.Of(headers),
                        Priority = header.Lane,
                    }
                )
            );
        }
    }
}
