using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>ReceiveMessage.</summary>
internal static class ReceiveApi
{
    /// <summary>A poll returns its first message whatever the size.</summary>
    private const int MaxBytes = 1 << 20;

    private const int MaxAttemptIdLength = 128;

    /// <summary>The lease of a receive with a visibility timeout of 0, which ends before the response.</summary>
    private static readonly TimeSpan ShortLease = TimeSpan.FromSeconds(5);

    public static async Task ReceiveAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Consume);
        Parameters given = call.Parameters;
        int count = given.Integer("MaxNumberOfMessages", 1, BatchEntries.MaxCount, "Must be between 1 and 10, if provided.") ?? 1;
        int wait = given.Integer("WaitTimeSeconds", 0, AttributeRules.MaxWaitSeconds, "Must be >= 0 and <= 20, if provided.")
            ?? queue.Number(AttributeRules.ReceiveMessageWaitTimeSeconds);
        int visibility = given.Integer(
            "VisibilityTimeout",
            0,
            AttributeRules.MaxVisibilitySeconds,
            "Must be between 0 and 43200, if provided."
        ) ?? queue.VisibilitySeconds;
        string? attempt = queue.IsFifo && visibility > 0 ? given.Text("ReceiveRequestAttemptId") : null;
        if (attempt is { Length: 0 or > MaxAttemptIdLength })
        {
            throw SqsException.Invalid("ReceiveRequestAttemptId", attempt, $"Must be 1 to {MaxAttemptIdLength} in length.");
        }

        MessageWriter writer = new(call, queue);
        writer.Write(await LeaseAsync(call, queue, count, wait, visibility, attempt));
    }

    private static async Task<List<ReceivedMessage>> LeaseAsync(
        SqsCall call,
        SqsQueue queue,
        int count,
        int wait,
        int visibility,
        string? attempt
    )
    {
        TimeSpan lease = visibility > 0 ? queue.LeaseFor(visibility) : ShortLease;
        PollRequest poll = new(queue.Group.Name, [queue.Topic.Name], count, MaxBytes, TimeSpan.FromSeconds(wait), lease)
        {
            Consumer = call.Caller.Address,
            ExistingGroup = queue.Group.Id,
            AttemptId = attempt is null ? 0 : (long)Murmur3.Hash128(Encoding.UTF8.GetBytes(attempt)).Low,
        };
        List<ReceivedMessage> messages;
        using (PollResult polled = SqsException.ValueOf(await call.Caller.PollAsync(poll)))
        {
            UnixMillis now = call.Now;
            bool hasEpochs = call.Image.Level >= FeatureLevel.HandleEpochs;
            messages =
            [
                .. polled.Partitions.SelectMany(one => ReceivedMessage.Read(queue, one.Partition, one.Slices, one.Leases, now, hasEpochs)),
            ];
        }

        if (visibility == 0 && messages.Count > 0)
        {
            // If this fails, the messages become visible when the short lease expires.
            await call.Broker.Groups.SettleAsync(SettleApi.ToSetVisibility(queue, ReceiptsOf(messages), 0), CancellationToken.None);
        }

        // As at AWS, the messages of one message group are adjacent, and a returned group comes last.
        return queue.IsFifo
            ?
            [
                .. messages
                    .GroupBy(static message => message.GroupId, StringComparer.Ordinal)
                    .OrderBy(static group => group.First().IsRedelivered)
                    .SelectMany(static group => group),
            ]
            : messages;
    }

    private static List<Receipt?> ReceiptsOf(List<ReceivedMessage> messages) =>
        messages.ConvertAll(static message => (Receipt?)message.Handle.Receipt);
}
