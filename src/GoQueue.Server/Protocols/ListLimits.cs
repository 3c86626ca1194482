using GoQueue.Core;

namespace GoQueue.Server.Protocols;

/// <summary>
/// Limits on the lists in a REST or gRPC request. They are checked on the encoded request, because an entry of a few bytes takes
/// dozens of bytes once it is deserialized. A handler may apply a lower limit afterwards.
/// </summary>
internal static class ListLimits
{
    /// <summary>The lowest limit. A request with fewer bytes than this cannot exceed any limit.</summary>
    public const int MaxMessages = 10_000;

    public const int MaxEntries = 100_000;

    /// <summary>Bounds nested lists, which could each stay below their own limit.</summary>
    public const int MaxTotalEntries = 500_000;

    public static readonly Error TooManyInTotal = new(
        ErrorCode.InvalidArgument,
        $"the request exceeds the limit of {MaxTotalEntries} entries in total; split the request"
    );

    public static int Of(string field) =>
        field is "topics" or "receipts" or "leases" or "messages" or "ackReceipts" or "ack_receipts" or "ack_leases"
            ? MaxMessages
            : MaxEntries;

    public static Error TooLong(string list, int limit) =>
        new(ErrorCode.InvalidArgument, $"{list} exceeds the limit of {limit} entries; split the request");
}
