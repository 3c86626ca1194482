using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;

namespace GoQueue.Cli.Consume;

/// <summary>Whether printed messages are acknowledged.</summary>
internal enum Acknowledging
{
    Auto,
    None,
}

/// <summary><c>goqueue consume --group</c>: prints messages as a group member and acknowledges them after flushing the output.</summary>
internal sealed class GroupReading(Session session, ConsumeOptions options, MessagePrinter printer)
{
    /// <summary>The maximum number of messages printed between output flushes.</summary>
    private const int MaxUnflushed = 1000;

    private readonly List<GroupMessage> unflushed = [];
    private readonly bool acknowledge = session.Get(options.Acknowledge) != Acknowledging.None;

    public async Task<ExitCode> RunAsync(GoQueueClient client, GroupConsumerOptions consumerOptions)
    {
        if (!consumerOptions.Topics[0].Contains('*', StringComparison.Ordinal))
        {
            await client.Admin.DescribeTopicAsync(consumerOptions.Topics[0], session.Cancel);
        }

        string group = consumerOptions.Group;
        if (
            consumerOptions.Type == ConsumerGroupType.Shared
            && GoQueueDeadLetters.IsDeadLetterTopic(group)
            && consumerOptions.Topics.Contains(group)
        )
        {
            throw CommandFailure.Refused(
                $"group {group} records which dead letters were redriven or discarded, so it cannot have consumers",
                "use another group name, or run `goqueue dlq peek`"
            );
        }

        await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
            consumerOptions with
            {
                OnWarning = warning => session.Notices.Info($"warning: {warning}"),
            }
        );
        bool isQuiet = false;
        try
        {
            await ReadAsync(consumer);
        }
        catch (OperationCanceledException)
        {
            isQuiet = !session.Interruption.Happened;
        }

        Flush();
        await consumer.DisposeAsync(); // Complete the acknowledgements and release the other messages before reporting.
        if (session.Interruption.Happened)
        {
            session.Notices.Info($"interrupted after {printer.Count} {(printer.Count == 1 ? "message" : "messages")}");
            return ExitCode.Interrupted;
        }

        session.Notices.Detail($"{printer.Count} messages");
        return isQuiet ? ConsumeCommand.Shortage(session, options, printer.Count) : ExitCode.Ok;
    }

    private async Task ReadAsync(GoQueueGroupConsumer consumer)
    {
        long max = session.Get(options.Max) ?? long.MaxValue;
        TimeSpan quietTime = session.Get(options.IdleTimeout) ?? Timeout.InfiniteTimeSpan;
        using CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(session.Cancel);
        ReaderWatch reader = ReaderWatch.Start(session.Streams, silence);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync(silence.Token).GetAsyncEnumerator(CancellationToken.None);
        try
        {
            while (printer.Count < max && await messages.NextAsync(ShowAndWait, silence))
            {
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                await printer.PrepareAsync(messages.Current);
                printer.Print(messages.Current);
                unflushed.Add(messages.Current);
                if (unflushed.Count >= MaxUnflushed)
                {
                    Flush();
                }

                session.Cancel.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException)
        {
            reader.ThrowIfGone();
            throw;
        }

        void ShowAndWait()
        {
            Flush();
            silence.CancelAfter(quietTime);
        }
    }

    /// <summary>Flushes the output and only then acknowledges the printed messages.</summary>
    private void Flush()
    {
        session.Streams.Output.Flush();
        if (acknowledge)
        {
            unflushed.ForEach(message => message.Ack());
        }

        unflushed.Clear();
    }
}
