using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>Creates the error for a stored batch that cannot be decoded.</summary>
internal static class StoredBatch
{
    public static Error Unreadable(in RecordBatchHeader header, Error reason) =>
        new(
            ErrorCode.CorruptLog,
            $"the batch of offsets {header.BaseOffset} to {header.LastOffset} cannot be decoded ({reason.Detail}); resume reading at "
                + $"{header.NextOffset}"
        );
}
