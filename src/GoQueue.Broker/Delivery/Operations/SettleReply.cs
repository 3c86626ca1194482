using System.Buffers;
using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>One outcome for each receipt, in order.</summary>
internal static class SettleReply
{
    private const int MinOutcomeSize = 8 + 4 + 4;
    private const int MaxDetailBytes = 1000;

    public static OperationReply Of(IReadOnlyList<SettleOutcome> outcomes)
    {
        ArrayBufferWriter<byte> to = new(4 + (outcomes.Count * MinOutcomeSize));
        to.WriteInt32(outcomes.Count);
        foreach (SettleOutcome outcome in outcomes)
        {
            to.WriteInt64(outcome.LeaseExpiresAt.Value);
            to.WriteInt32((int)outcome.Error.Code);
            byte[] detail = Encoding.UTF8.GetBytes(outcome.Error.Detail ?? string.Empty);
            to.WriteBlob(detail.AsSpan(0, Math.Min(detail.Length, MaxDetailBytes)));
        }

        // Only a cluster at format level 3 has cancelled jobs, so older nodes never receive these entries.
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i].Cancelled is { } cancelled)
            {
                to.WriteInt32(i);
                to.WriteInt32(cancelled.Count);
                foreach (Offset message in cancelled)
                {
                    to.WriteInt64(message.Value);
                }
            }
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static SettleOutcome[]? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        SettleOutcome[] outcomes = new SettleOutcome[from.ReadCount(MinOutcomeSize, int.MaxValue)];
        for (int i = 0; i < outcomes.Length; i++)
        {
            UnixMillis expiresAt = new(from.ReadInt64());
            ErrorCode code = (ErrorCode)from.ReadInt32();
            string detail = Encoding.UTF8.GetString(from.ReadBlob(MaxDetailBytes));
            outcomes[i] = new SettleOutcome(
                code == ErrorCode.None ? default : new Error(Enum.IsDefined(code) ? code : ErrorCode.Internal, detail),
                expiresAt
            );
        }

        while (!from.IsAtEnd && !from.IsBroken)
        {
            int index = from.ReadInt32();
            Offset[] cancelled = new Offset[from.ReadCount(sizeof(long), int.MaxValue)];
            for (int i = 0; i < cancelled.Length; i++)
            {
                cancelled[i] = new Offset(from.ReadNumber());
            }

            if ((uint)index >= outcomes.Length || cancelled.Length == 0)
            {
                return null;
            }

            outcomes[index] = outcomes[index] with { Cancelled = cancelled };
        }

        return from.IsAtEnd ? outcomes : null;
    }

    /// <summary>Maps a leader's error for the caller. A receipt for a missing topic or partition becomes UnknownReceipt.</summary>
    public static Error ToSettleError(Error error, TopicPartition partition) =>
        error.Code switch
        {
            ErrorCode.None => new Error(
                ErrorCode.Internal,
                $"the leader of {partition} returned an unexpected response to a request to settle messages"
            ),
            ErrorCode.UnknownTopic or ErrorCode.UnknownPartition or ErrorCode.UnknownGroup => new Error(
                ErrorCode.UnknownReceipt,
                $"the receipt refers to messages that were never delivered to this group: {error.Detail}"
            ),
            _ => error,
        };
}
