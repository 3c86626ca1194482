using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking.Transactions;

/// <summary>
/// T9: every input of a consume-transform-produce pipeline below the committed offset has exactly one committed output, and none above it
/// has one. Where the group has nothing left to do, that is every input.
/// </summary>
internal sealed class PipelineCheck(CheckContext context) : Check(context)
{
    private readonly HashSet<(string Topic, string Group)> done = [];

    public override void Observed(HistoryEvent seen)
    {
        if (
            seen is { Type: EventType.Ok, Value: QueueStateValue { Stuck: 0 } state }
            && state.Messages.All(static message => message.State == QueuedState.Acked)
        )
        {
            done.Add((state.Topic, state.Group));
        }
    }

    public override void Finish()
    {
        foreach (PipelineConfiguration pipeline in Context.Configuration.Pipelines)
        {
            for (int partition = 0; partition < Context.Partitions.Count; partition++)
            {
                if (Context.Partitions.Name(partition).Topic == pipeline.Input && Context.Partitions[partition].WasReadFinally)
                {
                    CheckPartition(pipeline, partition);
                }
            }
        }
    }

    private void CheckPartition(PipelineConfiguration pipeline, int partition)
    {
        PartitionName name = Context.Partitions.Name(partition);
        bool isKnown = Context.Transactions.FinalOffsets.TryGetValue(
            TransactionTable.CommitKey(pipeline.Group, name.Topic, name.Index),
            out long? committed
        );
        foreach ((long offset, int slot) in Context.Partitions[partition].MessageAt.Entries())
        {
            int number = slot - 1;
            ref readonly MessageFacts input = ref Context.Messages[number];
            if (!input.Has(MessageMarks.Final) || input.SeenOffset != offset)
            {
                continue;
            }

            int outputs = Context
                .Transactions.OutputsOf.GetValueOrDefault(number)
                ?.Count(output => Context.Messages[output].Has(MessageMarks.Final))
                ?? 0;
            string? wrong =
                outputs > 1 ? $"has {outputs} outputs"
                : outputs == 0 && done.Contains((name.Topic, pipeline.Group)) ? "was processed by the group and has no output"
                : !isKnown ? null
                : offset < (committed ?? 0) && outputs == 0 ? $"lies below the committed offset {committed} and has no output"
                : offset >= (committed ?? 0) && outputs == 1 ? $"has an output and lies above the committed offset {committed ?? 0}"
                : null;
            if (wrong is not null)
            {
                Report("T9", $"{input.Id} of {pipeline.Input} {wrong}", [input.SentEvent], partition, offset);
            }
        }
    }
}
