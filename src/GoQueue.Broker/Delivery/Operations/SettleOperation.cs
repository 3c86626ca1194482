using System.Buffers;
using System.Text;
using System.Text.Unicode;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Text;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A request to settle leased messages at a partition leader.</summary>
/// <param name="GroupName">Written into dead letters.</param>
/// <param name="Delay">Null uses the topic's setting.</param>
/// <param name="Receipts">The receipts for this partition.</param>
internal sealed record SettleOperation(
    GroupId Group,
    string GroupName,
    Settlement Settlement,
    TimeSpan? Delay,
    string? Reason,
    IReadOnlyList<Receipt> Receipts
)
{
    private const int ReceiptSize = 8 + 4 + 8;
    private const int MaxNameBytes = 1024;
    private const int MaxReasonBytes = 4096;

    /// <summary>Flags in the settlement byte.</summary>
    private const int LateFlag = 0x80;
    private const int SharingFlag = 0x40;

    /// <summary>Requires format level 4.</summary>
    public bool MayShareCommit { get; init; }

    /// <summary>Requires format level 3.</summary>
    public bool AcceptsLateReceipts { get; init; }

    /// <summary>Requires format level 3.</summary>
    public string? Progress { get; init; }

    /// <summary>An acknowledgement carries it in place of the progress. Requires format level 4.</summary>
    public string? Result { get; init; }

    /// <summary>Whether the request only extends or releases leases.</summary>
    public bool IsRenewal => Settlement is Settlement.Extend or Settlement.Withdraw;

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(64 + (Receipts.Count * ReceiptSize));
        to.WriteGuid(Group.Value);
        to.WriteName(GroupName);
        to.WriteByte((byte)((int)Settlement | (AcceptsLateReceipts ? LateFlag : 0) | (MayShareCommit ? SharingFlag : 0)));
        to.WriteInt64(Delay is { } delay ? (long)delay.TotalMilliseconds : -1);
        to.WriteBlob(EncodeReason(Reason));
        to.WriteInt32(Receipts.Count);
        foreach (Receipt receipt in Receipts)
        {
            to.WriteInt64(receipt.First.Value);
            to.WriteInt32(receipt.Count);
            to.WriteInt64(receipt.Delivery);
        }

        if (Result is not null)
        {
            to.WriteBlob(Encoding.UTF8.GetBytes(Result));
        }
        else if (Progress is not null)
        {
            to.WriteBlob(EncodeReason(BoundedText.Cut(Progress, SettleRequest.MaxProgressLength)));
        }

        return new PartitionOperation(OperationKind.SettleMessages, to.WrittenMemory);
    }

    public static SettleOperation? Read(TopicPartition partition, ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        string name = from.ReadName(MaxNameBytes);
        int kind = from.ReadByte();
        Settlement settlement = (Settlement)(kind & ~(LateFlag | SharingFlag));
        long delay = from.ReadInt64();
        string reason = Encoding.UTF8.GetString(from.ReadBlob(MaxReasonBytes));
        Receipt[] receipts = new Receipt[from.ReadCount(ReceiptSize, int.MaxValue)];
        for (int i = 0; i < receipts.Length; i++)
        {
            receipts[i] = new Receipt(partition, new Offset(from.ReadNumber()), from.ReadInt32(), from.ReadInt64());
            if (receipts[i].Count <= 0)
            {
                from.Break();
            }
        }

        string? text = from.IsAtEnd ? null : Encoding.UTF8.GetString(from.ReadBlob(MaxReasonBytes));
        bool fits = from.IsAtEnd && Enum.IsDefined(settlement) && delay is >= -1 and <= int.MaxValue;
        return fits
            ? new SettleOperation(
                group,
                name,
                settlement,
                delay < 0 ? null : TimeSpan.FromMilliseconds(delay),
                reason.Length > 0 ? reason : null,
                receipts
            )
            {
                Progress = settlement == Settlement.Acknowledge ? null : text,
                Result = settlement == Settlement.Acknowledge ? text : null,
                MayShareCommit = (kind & SharingFlag) != 0,
                AcceptsLateReceipts = (kind & LateFlag) != 0,
            }
            : null;
    }

    /// <summary>Truncates a long reason, such as a stack trace, at a character boundary.</summary>
    private static ReadOnlySpan<byte> EncodeReason(string? reason)
    {
        if (reason is null)
        {
            return [];
        }

        byte[] bytes = new byte[Math.Min(Encoding.UTF8.GetByteCount(reason), MaxReasonBytes)];
        Utf8.FromUtf16(reason, bytes, out _, out int written);
        return bytes.AsSpan(0, written);
    }
}
