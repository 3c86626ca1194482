using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Encoding;

namespace GoQueue.Metadata.Backups;

/// <summary>Decides whether the cluster accepts changes from clients (ADR 0095). A change of the role needs format level 4.</summary>
/// <param name="Revision">Counts the changes. An import applies only the successor of the current role.</param>
public sealed record ClusterRole(long Revision, ClusterMode Mode)
{
    private const byte Section = 141;
    private const int MaxTextLength = 8192;

    public static ClusterRole Initial { get; } = new(0, ClusterMode.Active);

    /// <summary>The location that the cluster follows, or followed before its promotion.</summary>
    public string Source { get; init; } = string.Empty;

    /// <summary>The object key of the cut that a restore or a promotion has chosen.</summary>
    public string Cut { get; init; } = string.Empty;

    /// <summary>Whether the cluster has yet to record its promotion in <see cref="Source"/>, or to learn that the old primary has stopped.</summary>
    public bool MustFence { get; init; }

    public bool IsFrozen => Mode is ClusterMode.Frozen or ClusterMode.Superseded;

    public bool IsStandby => Mode is ClusterMode.Standby or ClusterMode.Promoting;

    /// <summary>Why the cluster rejects changes; null if it is active.</summary>
    public string? Reason =>
        Mode switch
        {
            ClusterMode.Restoring => "the cluster is being restored, and accepts changes afterwards",
            ClusterMode.Standby or ClusterMode.Promoting => "the cluster is a standby, and accepts changes after its promotion",
            ClusterMode.Frozen => "the cluster is frozen, and accepts no changes",
            ClusterMode.Superseded => "the cluster is frozen, because its standby has been promoted",
            ClusterMode.Passive => "the cluster is passive, because its tiering.url records that another region is the primary",
            _ => null,
        };

    /// <summary>The retriable error for a change. Clients of all releases know its code.</summary>
    public Error? Rejection => Reason is { } reason ? new Error(ErrorCode.MetadataUnavailable, reason) : null;

    /// <summary>The error for a write to a partition of a cluster that is not active. Producers retry it in sequence.</summary>
    public Error? WriteRejection => Reason is { } reason ? new Error(ErrorCode.NotEnoughReplicas, reason) : null;

    /// <summary>The error that replaces "not found" while the cluster has yet to get its topics and groups.</summary>
    public Error? Unrestored => IsFrozen ? null : Rejection;

    public ClusterRole Next(ClusterMode mode) => this with { Revision = Revision + 1, Mode = mode };

    /// <summary>Returns an error if a command would change what a backup contains. Nodes, replicas and group members can change.</summary>
    public Error? Check(MetadataCommand command) =>
        command switch
        {
            _ when Mode == ClusterMode.Active => null,
            RegisterBrokerCommand or AlterBrokerCommand or UnregisterBrokerCommand or FormClusterCommand or RaiseLevelCommand => null,
            AlterPartitionsCommand or AlterInSyncCommand or EndSplitCommand or SetReassignmentRateCommand => null,
            ReportLossCommand or RecordLossCommand or ClearLossCommand => null,
            RebalanceGroupCommand or UpdateMembersCommand or AlterSettingsCommand { Node: not null } or ImportCommand => null,

            // These keys and ACLs belong to the operators of a cluster without topics.
            AlterAccessCommand when Mode is ClusterMode.Standby or ClusterMode.Passive => null,

            // A leaked key must be revocable, unless a planned promotion would make it valid again.
            AlterAccessCommand access when Mode != ClusterMode.Frozen && access.Changes.All(static one => one is AccessChange.RemoveKey) =>
                null,
            _ => Rejection,
        };

    /// <summary>Returns an error if the cluster has anything that could conflict with a backup at its promotion.</summary>
    public static Error? CheckUnused(MetadataImage image) =>
        image is { TopicCount: 0, Groups.Count: 0, Schemas.SchemaCount: 0, Backup: null or { RestoredCut: "" } }
        && !image.TopicsDeletedSince(0).Any()
            ? null
            : new Error(
                ErrorCode.PreconditionFailed,
                "a standby needs a new cluster, but this cluster has or had topics, groups or schemas; nothing was changed"
            );

    /// <summary>Returns the role after an import. A cluster that is in use can never begin a restore.</summary>
    internal static Result<ClusterRole> Merge(MetadataImage image, ClusterRole imported) =>
        imported.Revision == 0 ? image.Role
        : imported.Revision != image.Role.Revision + 1
            ? new Error(ErrorCode.MetadataUnavailable, "another command has changed the cluster's role; retry")
        : imported.Mode == ClusterMode.Restoring && image is { TopicCount: > 0, Backup: not { IsRestoring: true } }
            ? new Error(ErrorCode.PreconditionFailed, "a restore needs a new cluster, but this cluster has topics")
        : imported.Mode is ClusterMode.Standby or ClusterMode.Passive && CheckUnused(image) is { } used ? used
        : imported;

    internal void Write(IBufferWriter<byte> to, byte level)
    {
        if (level >= FeatureLevel.Standby && Revision > 0)
        {
            to.WriteByte(Section);
            to.WriteInt64(Revision);
            to.WriteByte((byte)Mode);
            to.WriteText(Source);
            to.WriteText(Cut);
            to.WriteBoolean(MustFence);
        }
    }

    /// <summary>Reads the optional snapshot section.</summary>
    internal static ClusterRole Read(ref FieldReader from, byte level)
    {
        FieldReader ahead = from;
        if (level < FeatureLevel.Standby || ahead.ReadByte() != Section)
        {
            return Initial;
        }

        from.ReadByte();
        ClusterRole role = new(from.ReadInt64(), (ClusterMode)from.ReadByte())
        {
            Source = from.ReadText(MaxTextLength),
            Cut = from.ReadText(MaxTextLength),
            MustFence = from.ReadBoolean(),
        };
        if (role.Revision <= 0 || !Enum.IsDefined(role.Mode))
        {
            from.Break();
        }

        return role;
    }
}
