using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>DeleteMessage, ChangeMessageVisibility and their batch forms.</summary>
internal static class SettleApi
{
    public static Task DeleteAsync(SqsCall call) => SettleAsync(call, isDeletion: true, isBatch: false);

    public static Task DeleteBatchAsync(SqsCall call) => SettleAsync(call, isDeletion: true, isBatch: true);

    public static Task ChangeVisibilityAsync(SqsCall call) => SettleAsync(call, isDeletion: false, isBatch: false);

    public static Task ChangeVisibilityBatchAsync(SqsCall call) => SettleAsync(call, isDeletion: false, isBatch: true);

    /// <summary>A timeout of 0 is a nack without a backoff, because SQS counts every receive and a release would count none.</summary>
    public static SettleRequest ToSetVisibility(SqsQueue queue, IReadOnlyList<Receipt?> receipts, int seconds) =>
        seconds > 0
            ? new(queue.Group.Name, Settlement.Extend, receipts, queue.LeaseFor(seconds))
            : new(queue.Group.Name, Settlement.Return, receipts, TimeSpan.Zero, "the consumer set the visibility timeout to 0");

    private static async Task SettleAsync(SqsCall call, bool isDeletion, bool isBatch)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Consume);
        BatchEntries? batch = isBatch ? new BatchEntries(call) : null;
        IReadOnlyList<Parameters> given = batch?.Entries ?? [call.Parameters];
        SqsException?[] failures = new SqsException?[given.Count];
        List<Entry> entries = [];
        foreach (int i in Enumerable.Range(0, given.Count))
        {
            failures[i] = BatchEntries.Try(() => entries.Add(Read(call, queue, given[i], i, isDeletion)));
        }

        for (int i = 0; i < entries.Count; i++)
        {
            entries[i] = entries[i] with { MayBeLate = await entries[i].Parsed.IsInLogAsync(call, queue) };
        }

        foreach (IGrouping<(int? Seconds, bool MayBeLate), Entry> same in entries.GroupBy(static entry => (entry.Seconds, entry.MayBeLate)))
        {
            Receipt?[] receipts = [.. same.Select(static entry => (Receipt?)entry.Parsed.Receipt)];
            SettleRequest request = same.Key.Seconds is { } seconds
                ? ToSetVisibility(queue, receipts, seconds)
                : new(queue.Group.Name, Settlement.Acknowledge, receipts);
            Result<IReadOnlyList<SettleOutcome>> settled = await call.Broker.Groups.SettleAsync(
                request with
                {
                    AcceptsLateReceipts = same.Key.MayBeLate,
                },
                CancellationToken.None
            );
            foreach ((int at, Entry entry) in same.Index())
            {
                failures[entry.Index] = ToFailure(settled.IsOk ? settled.Value[at].Error : settled.Error, entry);
            }
        }

        if (batch is not null)
        {
            batch.WriteResults(failures);
        }
        else if (failures[0] is { } failure)
        {
            throw failure;
        }
    }

    private static Entry Read(SqsCall call, SqsQueue queue, Parameters given, int index, bool isDeletion)
    {
        string text = given.RequiredText("ReceiptHandle");
        ReceiptHandle handle = ReceiptHandle.Parse(queue, text);
        if (isDeletion)
        {
            return new Entry(index, text, handle, null);
        }

        int seconds = given.Integer("VisibilityTimeout", 0, AttributeRules.MaxVisibilitySeconds, "Must be between 0 and 43200.")
            ?? throw SqsException.Missing("VisibilityTimeout");
        long elapsed = (call.Now.Value - handle.ReceivedAt.Value) / 1000;
        return seconds > 0 && elapsed + seconds > AttributeRules.MaxVisibilitySeconds
            ? throw SqsException.Invalid(
                "VisibilityTimeout",
                seconds,
                "Total VisibilityTimeout for the message is beyond the limit [43200 seconds]."
            )
            : new Entry(index, text, handle, seconds);
    }

    private static SqsException? ToFailure(Error error, Entry entry) =>
        error.Code switch
        {
            ErrorCode.None => null,
            ErrorCode.LeaseExpired or ErrorCode.UnknownReceipt when !entry.MayBeLate => ReceiptHandle.Invalid(entry.Handle),
            ErrorCode.LeaseExpired => SqsException.Invalid("ReceiptHandle", entry.Handle, "The receipt handle has expired."),
            ErrorCode.UnknownReceipt => SqsException.Invalid(
                "ReceiptHandle",
                entry.Handle,
                "Message does not exist or is not available for visibility timeout change."
            ),
            _ => SqsException.From(error),
        };

    /// <param name="Seconds">The new visibility timeout; null for a deletion.</param>
    private sealed record Entry(int Index, string Handle, ReceiptHandle Parsed, int? Seconds)
    {
        /// <summary>If false, the handle acts only on its own lease.</summary>
        public bool MayBeLate { get; init; }
    }
}
