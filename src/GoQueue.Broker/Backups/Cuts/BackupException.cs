using GoQueue.Broker.Tiering;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Ends a backup or a restore. It is caught where the job or the peer request started.</summary>
internal sealed class BackupException(Error error) : IOException(error.Detail)
{
    public BackupException(ErrorCode code, string detail)
        : this(new Error(code, detail)) { }

    public Error Error => error;

    /// <summary>Whether a download failed because of its object, and not because of the store.</summary>
    public bool IsAboutObject => error.Code is ErrorCode.ObjectNotFound or ErrorCode.CorruptLog || RangeStore.IsDamage(error);

    /// <summary>Whether the cause is a missing or corrupt object.</summary>
    public bool FoundDamage { get; init; }
}
