using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Validates the framing, the CRC and every record of a published batch on the caller's thread, decompressing under a size limit. An
/// accepted batch can therefore never block a reader.
/// </summary>
/// <param name="IsRepublished">
/// Whether the broker is dead-lettering or redriving the messages. The size limit then does not apply: the copies have more headers and
/// are not compressed, and the limit may have been lowered since the messages were accepted. Only such a batch can be targeted.
/// </param>
internal readonly record struct PublishValidation(TopicSettings Topic, TimeProvider Time, bool IsTransactional, bool IsRepublished)
{
    /// <summary>Validates the batch, and replaces it with a converted copy if a TTL header has a unit.</summary>
    public Error? Apply(ref SharedBuffer batch, out BatchIds? ids, out bool hasTtl)
    {
        ids = null;
        hasTtl = false;
        int maxBytes = IsRepublished ? int.MaxValue : Topic.MaxMessageBytes;
        RecordBatchKinds accepted = IsTransactional ? RecordBatchKinds.Transactional : RecordBatchKinds.Data;
        if (RecordBatchValidator.Validate(batch.Span, maxBytes, accepted) is { } invalid)
        {
            return invalid;
        }

        ids = new RecordBatchHeader(batch.Span).HasMessageIds ? new BatchIds() : null;
        Error? error = TimestampLimits.ValidateRecords(batch.Span, Topic, Time, ids, mayBeTargeted: IsRepublished, out hasTtl);
        if (error != TtlHeader.NeedsConversion || TtlHeader.ConvertToMillis(batch.Span, maxBytes) is not { } converted)
        {
            return error;
        }

        batch.Release();
        batch = converted;
        return null;
    }
}
