using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The <see cref="ImportOptions"/> of a partition that is restored from a cut.</summary>
/// <param name="Checksum">Identifies the cut, so that a restore never resumes with the upload of another.</param>
/// <param name="Epoch">
/// The leader epoch of the appended records. It shows clients that the log diverges from the original at the cut.
/// </param>
/// <param name="Commits">The markers of the open transactions that are committed. All others are aborted.</param>
internal sealed record CutImport(uint Checksum, Offset Mark, LeaderEpoch Epoch, bool ExpiresProducers, TransactionId[] Commits)
{
    /// <summary>Whether the partition gets a new topic id, new group ids and local copies of its ranges. Needs format level 3.</summary>
    public bool IsDetached { get; init; }

    /// <summary>If set, the import continues the log of a standby. Needs format level 4.</summary>
    public StagedLog? Staged { get; init; }

    public bool IsCommitted(ProducerId producer, short epoch) => Array.IndexOf(Commits, new TransactionId(producer, epoch)) >= 0;

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteUInt32(Checksum);
        to.WriteInt64(Mark.Value);
        to.WriteInt32(Epoch.Value);
        to.WriteBoolean(ExpiresProducers);
        to.WriteList(Commits, to.WriteMarker);
        if (IsDetached || Staged is not null)
        {
            to.WriteBoolean(IsDetached);
            Staged?.Write(to);
        }
    }

    public static CutImport Read(ref FieldReader from) =>
        new(
            from.ReadUInt32(),
            new Offset(from.ReadNumber()),
            new LeaderEpoch(from.ReadInt32()),
            from.ReadBoolean(),
            from.ReadList(CutFields.ReadMarker)
        )
        {
            IsDetached = !from.IsAtEnd && from.ReadBoolean(),
            Staged = from.IsAtEnd ? null : StagedLog.Read(ref from),
        };
}
