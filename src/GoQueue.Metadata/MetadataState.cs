using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Snapshots;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata;

/// <summary>
/// The metadata state machine: the same commands in the same order produce the same image on every node. <see cref="Apply"/> is the only
/// writer and depends only on the image and the command. An invalid command yields <see cref="MetadataOutcome.Refused"/> and changes
/// nothing. Old logs are replayed, so the validation rules and setting bounds are part of the format. They may be relaxed, but may be
/// tightened only for a new command version.
/// </summary>
/// <remarks>
/// Not thread-safe, but images may be read from any thread. A command takes time logarithmic in the number of topics and linear in the
/// partitions that it changes.
/// </remarks>
public sealed partial class MetadataState
{
    public MetadataState()
        : this(MetadataImage.Empty) { }

    private MetadataState(MetadataImage image) => Image = image;

    public MetadataImage Image { get; private set; }

    /// <summary>CRC-32C of the canonical snapshot. It is equal on nodes that applied the same log.</summary>
    public uint Digest
    {
        get
        {
            ArrayBufferWriter<byte> snapshot = new();
            WriteSnapshot(snapshot);
            return Crc32C.Compute(snapshot.WrittenSpan);
        }
    }

    /// <summary>
    /// Applies the command at the given log <paramref name="position"/>, which must be non-negative and increase with each call.
    /// </summary>
    public MetadataOutcome Apply(MetadataCommand command, long position)
    {
        long version = position + 1;
        Invariant.Check(version > Image.Version, "commands are applied in log order", Image.Version, version);
        if ((command.Validate() ?? Image.Role.Check(command)) is { } rejection)
        {
            return new MetadataOutcome.Refused(rejection);
        }

        if (command.BasedOn is { } seen && seen != Image.Version)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"the metadata is now at version {Image.Version}, but the change was based on version {seen}"
            );
        }

        if (
            Image.Level < FormatLevel.Newest
            && CommandLevel.Of(command) is var needed
            && needed > Image.Level
            && command is not RaiseLevelCommand
        )
        {
            // Builds between releases wrote such commands without raising the level, so every node can read them.
            Image = Image with { Level = needed };
        }

        MetadataImage before = Image;
        MetadataOutcome outcome = Dispatch(command, version);
        Image = OffsetRules.Follow(before, Image, outcome);
        Image = DeadLetterSources.Follow(before, Image, command, outcome);
        return outcome;
    }

    /// <summary>Skips the ids that lost metadata changes may have issued. Takes a log position, like <see cref="Apply"/>.</summary>
    public void SkipIds(long position) => Image = Recovery.LostIds.Skip(Image, position + 1);

    private MetadataOutcome Dispatch(MetadataCommand command, long version)
    {
        return command switch
        {
            CreateTopicCommand create => CreateTopic(create, version),
            AlterTopicCommand alter => AlterTopic(alter, version),
            DeleteTopicCommand delete => DeleteTopic(delete, version),
            RestoreTopicCommand restore => RestoreTopic(restore, version),
            ForgetMissedMarkersCommand forget => ForgetMissedMarkers(forget, version),
            AllocateProducerIdsCommand allocate => AllocateProducerIds(allocate, version),
            FormClusterCommand form => FormCluster(form, version),
            RegisterBrokerCommand register => RegisterBroker(register, version),
            AlterBrokerCommand alter => AlterBroker(alter, version),
            UnregisterBrokerCommand unregister => UnregisterBroker(unregister, version),
            AlterPartitionsCommand alter => AlterPartitions(alter, version),
            AlterInSyncCommand alter => AlterInSync(alter, version),
            AddPartitionsCommand add => AddPartitions(add, version),
            EndSplitCommand end => EndSplit(end, version),
            ReportLossCommand loss => ReportLoss(loss, version),
            RecordLossCommand loss => Adopt(LossRules.Record(Image, loss, version)),
            ClearLossCommand clear => Adopt(LossRules.Clear(Image, clear, version)),
            SetReassignmentRateCommand rate => SetReassignmentRate(rate, version),
            CreateGroupCommand create => CreateGroup(create, version),
            DeclareGroupCommand declare => DeclareGroup(declare, version),
            AlterGroupCommand alter => AlterGroup(alter, version),
            RebalanceGroupCommand rebalance => RebalanceGroup(rebalance, version),
            DeleteGroupCommand delete => DeleteGroup(delete, version),
            UpdateMembersCommand update => Adopt(GroupRules.Update(Image, update, version)),
            AlterOffsetsCommand alter => Adopt(OffsetRules.Apply(Image, alter)),
            AlterTransactionsCommand alter => AlterTransactions(alter, version),
            AlterSettingsCommand alter => AlterSettings(alter, version),
            RegisterSchemaCommand register => RegisterSchema(register, version),
            DeleteSchemasCommand delete => DeleteSchemas(delete, version),
            SetSchemaSettingCommand set => SetSchemaSetting(set, version),
            AlterAccessCommand alter => AlterAccess(alter, version),
            AddDeadLetterSourceCommand add => Adopt(DeadLetterSources.Apply(Image, add, version)),
            RemoveSourceCommand remove => Adopt(DeadLetterSources.Apply(Image, remove, version)),
            AlterTenantCommand alter => AlterTenant(alter.Change, version),
            AlterJobCommand alter => AlterJob(alter, version),
            ImportCommand import => Adopt(new MetadataImport(Image, version).Apply(import)),
            RaiseLevelCommand raise => RaiseLevel(raise, version),
            _ => throw new InvariantViolationException($"command {command.GetType().Name} has no rule"),
        };
    }

    /// <summary>Returns the outcome that a command would have, without changing the image.</summary>
    public static MetadataOutcome Preview(MetadataImage image, MetadataCommand command) =>
        new MetadataState(image).Apply(command, image.Version);

    /// <summary>Creates an independent state from an image, for a dry run of several commands.</summary>
    public static MetadataState CopyOf(MetadataImage image) => new(image);

    /// <summary>
    /// Writes the state in its canonical form (docs/internals/formats/metadata-snapshot.md): equal states give equal bytes.
    /// </summary>
    public void WriteSnapshot(IBufferWriter<byte> destination) => WriteImage(Image, destination);

    /// <summary>Writes the snapshot of an image. It needs no state, so it can run while later commands are applied.</summary>
    public static void WriteImage(MetadataImage image, IBufferWriter<byte> destination) => MetadataSnapshotCodec.Write(image, destination);

    /// <summary>
    /// Reads what <see cref="WriteSnapshot"/> wrote. Errors: <see cref="ErrorCode.CorruptLog"/> for corruption,
    /// <see cref="ErrorCode.UnsupportedBatchVersion"/> for a newer format.
    /// </summary>
    public static Result<MetadataState> ReadSnapshot(ReadOnlySpan<byte> snapshot) =>
        MetadataSnapshotCodec.Read(snapshot).TryGet(out MetadataImage? image, out Error error) ? new MetadataState(image) : error;

    private MetadataOutcome.ReassignmentRateSet SetReassignmentRate(SetReassignmentRateCommand command, long version)
    {
        if (Image.ReassignmentBytesPerSecond != command.BytesPerSecond)
        {
            Image = Image with { Version = version, ReassignmentBytesPerSecond = command.BytesPerSecond };
        }

        return new MetadataOutcome.ReassignmentRateSet(command.BytesPerSecond);
    }

    private MetadataOutcome AllocateProducerIds(AllocateProducerIdsCommand command, long version)
    {
        ProducerId first = Image.NextProducerId;
        if (first.Value > long.MaxValue - command.Count)
        {
            return Refused(ErrorCode.InvalidArgument, $"{command.Count} producer ids are more than are left after {first}");
        }

        Image = Image with { Version = version, NextProducerId = new ProducerId(first.Value + command.Count) };
        return new MetadataOutcome.ProducerIdsAllocated(first, command.Count);
    }

    /// <summary>
    /// Sets the cluster id once. Idempotent for the same id, because a node retries if the outcome of its first attempt is unknown.
    /// </summary>
    private MetadataOutcome FormCluster(FormClusterCommand command, long version)
    {
        if (Image.ClusterId is null)
        {
            // This is the first command, except in tests.
            Image = Image with
            {
                Version = version,
                ClusterId = command.ClusterId,
                Level = Image.Version == 0 ? command.Level : Image.Level,
            };
        }

        return Image.ClusterId == command.ClusterId
            ? new MetadataOutcome.ClusterFormed(command.ClusterId)
            : Refused(ErrorCode.PreconditionFailed, $"the cluster is formed as {Image.ClusterId} and cannot become {command.ClusterId}");
    }

    private MetadataOutcome.LevelRaised RaiseLevel(RaiseLevelCommand command, long version)
    {
        if (command.Level > Image.Level)
        {
            Image = TenantUsers.Migrate(Image, command.Level, version) with { Version = version, Level = command.Level };
        }

        return new MetadataOutcome.LevelRaised(Image.Level);
    }

    private MetadataOutcome Adopt((MetadataImage Image, MetadataOutcome Outcome) result)
    {
        Image = result.Image;
        return result.Outcome;
    }

    private static MetadataOutcome.Refused UnknownTopic(TopicId id) => Refused(ErrorCode.UnknownTopic, $"no topic has the id {id}");

    private static MetadataOutcome.Refused Refused(ErrorCode code, string detail) => new(new Error(code, detail));
}
