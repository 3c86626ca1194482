using GoQueue.Metadata.Access;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>SendMessage and SendMessageBatch.</summary>
internal static class SendApi
{
    private const string Protocol = "sqs";

    public static Task SendAsync(SqsCall call) => CountFailureAsync(call, SendOneAsync);

    public static Task SendBatchAsync(SqsCall call) => CountFailureAsync(call, SendAllAsync);

    private static async Task CountFailureAsync(SqsCall call, Func<SqsCall, Task> send)
    {
        string? name = null;
        try
        {
            name = call.QueueName;
            await send(call);
        }
        catch (SqsException failure)
        {
            call.Broker.Publishes.Rejected(name is null ? null : call.Caller.ToInternal(name), failure.Cause);
            throw;
        }
    }

    private static OutgoingMessage MessageOf(SqsCall call, SqsQueue queue, Parameters fields) =>
        new(queue, fields) { Id = call.Broker.NewId().ToString(), Sender = call.Caller };

    private static async Task SendOneAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Publish);
        OutgoingMessage message = MessageOf(call, queue, call.Parameters);
        message.RequireFifoParameters(isBatch: false);
        message.Validate(isBatch: false);
        TimeSpan latency = await new MessageSender(call, queue).SendAsync([message]);
        if (message.Failure is { } failure)
        {
            throw failure;
        }

        call.Broker.Publishes.Succeeded(Protocol, queue.Topic.Name, latency);
        message.WriteResult(call.Response);
    }

    private static async Task SendAllAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Publish);
        BatchEntries batch = new(call);
        List<OutgoingMessage> messages = [.. batch.Entries.Select(entry => MessageOf(call, queue, entry))];
        if (messages.Sum(static message => (long)message.Size) is > AttributeRules.MaxMessageBytes and long size)
        {
            throw new SqsException(
                SqsErrorCode.BatchRequestTooLong,
                $"Batch requests cannot be longer than {AttributeRules.MaxMessageBytes} bytes. You have sent {size} bytes."
            );
        }

        foreach (OutgoingMessage message in messages)
        {
            message.RequireFifoParameters(isBatch: true);
            message.Failure = BatchEntries.Try(() => message.Validate(isBatch: true));
        }

        TimeSpan latency = await new MessageSender(call, queue).SendAsync(messages.FindAll(static message => message.Failure is null));
        if (messages.Find(static message => message.Failure is not null) is { Failure: { } failure })
        {
            call.Broker.Publishes.Rejected(queue.Topic.Name, failure.Cause);
        }
        else
        {
            call.Broker.Publishes.Succeeded(Protocol, queue.Topic.Name, latency);
        }

        batch.WriteResults(messages.ConvertAll(static message => message.Failure), i => messages[i].WriteResult(call.Response));
    }
}
