namespace GoQueue.Broker.Tests.Backups;

/// <summary>The rules of a cut, which the model can leave out one at a time.</summary>
public enum CutRule
{
    None,
    StopBeforeLateCommits,
    FinishDecidedCommits,
    ReadMetadataBeforeLogs,
    OmitLateAcknowledgements,
}

/// <summary>
/// Interleaves transactions, consumers that publish before they acknowledge, replication and one backup at random, and checks what a
/// restore would show. Each actor is an iterator that yields between its atomic steps.
/// </summary>
internal sealed class CutModel(Random random, CutRule without)
{
    private const int Partitions = 3;
    private const int Producers = 3;

    private readonly List<Entry>[] logs = [.. Enumerable.Range(0, Partitions).Select(static _ => new List<Entry>())];
    private readonly int[] highWatermarks = new int[Partitions];
    private readonly Coordinated[] metadata = new Coordinated[Producers];
    private readonly Dictionary<(int Producer, int Epoch), int> committedWrites = [];
    private readonly List<IEnumerator<bool>> actors = [];
    private readonly List<Entry> visible = [];
    private Coordinated[] decided = [];
    private Entry[] acknowledgedBefore = [];
    private bool isRestored;

    private enum Kind
    {
        Write,
        Commit,
        Abort,
        Output,
        Acknowledgement,
    }

    /// <summary>Returns the violated guarantee, or null.</summary>
    public string? Run()
    {
        actors.AddRange([.. Enumerable.Range(0, Producers).Select(Transact), Consume(), BackUp()]);
        while (!isRestored)
        {
            int partition = random.Next(Partitions);
            highWatermarks[partition] = random.Next(highWatermarks[partition], logs[partition].Count + 1);
            int actor = random.Next(actors.Count);
            if (!actors[actor].MoveNext())
            {
                actors.RemoveAt(actor);
            }
        }

        Dictionary<(int, int), int> writes = visible
            .Where(static one => one.Kind == Kind.Write)
            .CountBy(static one => (one.Producer, one.Number))
            .ToDictionary();
        return writes.Any(one => committedWrites.GetValueOrDefault(one.Key) != one.Value) ? "a partial or aborted transaction is visible"
            : committedWrites.Keys.Any(one => writes.ContainsKey(one) != one.Epoch < decided[one.Producer].Epoch)
                ? "the logs disagree with the metadata"
            : acknowledgedBefore.Except(visible).Any() ? "a write from before the backup is missing"
            : visible.Exists(one => one.Kind == Kind.Acknowledgement && !visible.Contains(one with { Kind = Kind.Output }))
                ? "an acknowledged input has no output"
            : null;
    }

    /// <summary>The next transaction may write to a partition as soon as the previous marker is in that partition.</summary>
    private IEnumerator<bool> Transact(int producer)
    {
        for (int epoch = 0; !isRestored; epoch++)
        {
            int[] written = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(Partitions))];
            foreach (int partition in written)
            {
                while (OpenIn(logs[partition], producer).Any(one => one.Number < epoch))
                {
                    yield return true;
                }

                foreach (bool step in Append(partition, new Entry(Kind.Write, producer, epoch)))
                {
                    yield return step;
                }
            }

            while (metadata[producer].Ending is not null)
            {
                yield return true;
            }

            Kind outcome = random.Next(4) == 0 ? Kind.Abort : Kind.Commit;
            metadata[producer] = new Coordinated(epoch + 1, outcome);
            if (outcome == Kind.Commit)
            {
                committedWrites[(producer, epoch)] = written.Length;
            }

            // Two nodes can complete a transaction, so duplicate markers can arrive late.
            actors.AddRange(
                Enumerable.Range(0, random.Next(1, 3)).Select(_ => WriteMarkers(new Entry(outcome, producer, epoch + 1), written))
            );
        }
    }

    private IEnumerator<bool> WriteMarkers(Entry marker, int[] partitions)
    {
        foreach (bool step in partitions.Distinct().SelectMany(partition => Append(partition, marker)))
        {
            yield return step;
        }

        if (metadata[marker.Producer].Epoch == marker.Number)
        {
            metadata[marker.Producer] = new Coordinated(marker.Number, null);
        }
    }

    private IEnumerator<bool> Consume() =>
        (
            from message in Enumerable.Range(0, int.MaxValue)
            from kind in (Kind[])[Kind.Output, Kind.Acknowledgement]
            from step in Append(random.Next(Partitions), new Entry(kind, -1, message))
            select step
        ).GetEnumerator();

    private IEnumerable<bool> Append(int partition, Entry entry)
    {
        logs[partition].Add(entry);
        for (int end = logs[partition].Count; highWatermarks[partition] < end; )
        {
            yield return true;
        }
    }

    private IEnumerator<bool> BackUp()
    {
        (int[] marks, int[] ends) = (new int[Partitions], new int[Partitions]);
        Action[] steps =
        [
            () => acknowledgedBefore = [.. logs.SelectMany((log, i) => log.Take(highWatermarks[i])).Where(static one => one.Producer < 0)],
            .. ReadInto(marks),
            () => decided = [.. metadata],
            .. ReadInto(ends),
            () => decided = without == CutRule.ReadMetadataBeforeLogs ? [.. metadata] : decided,
        ];
        foreach (Action step in steps)
        {
            for (int delay = random.Next(8); delay > 0; delay--)
            {
                yield return true;
            }

            step();
        }

        for (int i = 0; i < Partitions; i++)
        {
            Restore(logs[i][..ends[i]], marks[i]);
        }

        isRestored = true;

        IEnumerable<Action> ReadInto(int[] offsets) =>
            Enumerable.Range(0, Partitions).Select(i => (Action)(() => offsets[i] = highWatermarks[i]));
    }

    private void Restore(List<Entry> copy, int mark)
    {
        int late = copy.FindIndex(mark, one => one.Kind == Kind.Commit && one.Number > decided[one.Producer].Epoch);
        List<Entry> log = late < 0 || without == CutRule.StopBeforeLateCommits ? copy : copy[..late];
        for (int producer = 0; producer < Producers; producer++)
        {
            if (OpenIn(log, producer).FirstOrDefault() is { } open)
            {
                bool isCommit =
                    without != CutRule.FinishDecidedCommits && decided[producer] == new Coordinated(open.Number + 1, Kind.Commit);
                log.Add(new Entry(isCommit ? Kind.Commit : Kind.Abort, producer, open.Number + 1));
            }
        }

        visible.AddRange(
            log.Where(
                (entry, offset) =>
                    entry.Kind switch
                    {
                        Kind.Write => log.Skip(offset).First(entry.IsEndedBy).Kind == Kind.Commit,
                        Kind.Acknowledgement => offset < mark || without == CutRule.OmitLateAcknowledgements,
                        _ => true,
                    }
            )
        );
    }

    private static IEnumerable<Entry> OpenIn(List<Entry> log, int producer) =>
        log.Where(entry => entry.Kind == Kind.Write && entry.Producer == producer && !log.Exists(entry.IsEndedBy));

    /// <param name="Number">The producer epoch, or the number of the consumer's message.</param>
    private sealed record Entry(Kind Kind, int Producer, int Number)
    {
        public bool IsEndedBy(Entry marker) =>
            marker.Kind is Kind.Commit or Kind.Abort && marker.Producer == Producer && marker.Number > Number;
    }

    private readonly record struct Coordinated(int Epoch, Kind? Ending);
}
