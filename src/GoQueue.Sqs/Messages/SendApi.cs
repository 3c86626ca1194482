using GoQueue.Metadata.Access;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>SendMessage and SendMessageBatch.</summary>
internal static class SendApi
{
    public static async Task SendAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Publish);
        OutgoingMessage message = new(queue, call.Parameters);
        message.RequireFifoParameters(isBatch: false);
        message.Validate(isBatch: false);
        await new MessageSender(call, queue).SendAsync([message]);
        if (message.Failure is { } failure)
        {
            throw failure;
        }

        message.WriteResult(call.Response);
    }

    public static async Task SendBatchAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Publish);
        BatchEntries batch = new(call);
        List<OutgoingMessage> messages = [.. batch.Entries.Select(entry => new OutgoingMessage(queue, entry))];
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

        await new MessageSender(call, queue).SendAsync(messages.FindAll(static message => message.Failure is null));
        batch.WriteResults(messages.ConvertAll(static message => message.Failure), i => messages[i].WriteResult(call.Response));
    }
}
