using System.Text;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Schemas;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Consume;

/// <summary>Writes messages to standard output in the chosen form. With a format string nothing is allocated per message.</summary>
internal sealed class MessagePrinter(Session session, MessageFormat format, MessageFilter filter, SchemaDecoder? decoder)
{
    private readonly bool asDocuments = session.Format != OutputFormat.Table;
    private readonly bool withHeaders =
        session.Format != OutputFormat.Table || format.HasHeaders || filter.HasHeaders || decoder is not null;

    /// <summary>Messages printed so far.</summary>
    public long Count { get; private set; }

    /// <summary>To be called before the batch is printed.</summary>
    public Task PrepareAsync(MessageBatch batch) => decoder?.PrepareAsync(batch) ?? Task.CompletedTask;

    /// <summary>To be called before the message is printed.</summary>
    public Task PrepareAsync(ConsumedMessage message) => decoder?.PrepareAsync(message) ?? Task.CompletedTask;

    /// <summary>Prints messages of the batch until <see cref="Count"/> reaches <paramref name="max"/>; false when it held none.</summary>
    public bool Print(MessageBatch batch, long max)
    {
        long before = Count;
        foreach (MessageView message in batch)
        {
            if (Count >= max)
            {
                break;
            }

            Print(
                new PrintedMessage
                {
                    Topic = batch.Topic,
                    Partition = batch.Partition,
                    Offset = message.Offset,
                    Timestamp = message.TimestampMillis,
                    Key = message.Key,
                    KeyIsNull = message.KeyIsNull,
                    Value = message.Value,
                    ValueIsNull = message.ValueIsNull,
                    Headers = withHeaders && message.Headers.Count > 0 ? HeadersOf(message) : [],
                    Priority = message.Priority,
                }
            );
        }

        return Count > before;
    }

    public void Print(ConsumedMessage message) => Print(PrintedMessage.Of(message));

    private static List<RecordHeader> HeadersOf(in MessageView message)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in message.Headers)
        {
            headers.Add(new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.ToArray(), header.ValueIsNull));
        }

        return headers;
    }

    private void Print(in PrintedMessage message)
    {
        if (!filter.Matches(message))
        {
            return;
        }

        if (decoder is null || message.ValueIsNull)
        {
            Write(message);
        }
        else
        {
            Write(message with { Value = decoder.Decode(message.Headers, message.Value) });
        }

        Count++;
    }

    private void Write(in PrintedMessage message)
    {
        if (asDocuments)
        {
            session.Results.WriteOneOfMany(MessageJson.Of(message));
        }
        else
        {
            format.Write(message, session.Streams.Output);
        }
    }
}
