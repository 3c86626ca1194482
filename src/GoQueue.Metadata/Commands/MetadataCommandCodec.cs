using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Encoding;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Encodes metadata commands as type, version and fields (docs/internals/formats/metadata-commands.md). The log adds framing and checksums.
/// An unknown type or version is an explicit error and is never skipped, because a node that skipped a command would diverge from the
/// others.
/// </summary>
public static partial class MetadataCommandCodec
{
    private static void EncodeFields(MetadataCommand command, IBufferWriter<byte> to, byte level)
    {
        switch (command)
        {
            case FormClusterCommand form:
                WriteHead(to, CommandType.FormCluster, form.Level == FormatLevel.First ? (short)1 : (short)2);
                to.WriteName(form.ClusterId);
                if (form.Level != FormatLevel.First)
                {
                    to.WriteByte(form.Level);
                }

                break;
            case AllocateProducerIdsCommand allocate:
                WriteHead(to, CommandType.AllocateProducerIds);
                to.WriteInt32(allocate.Count);
                break;
            case CreateTopicCommand create:
                bool hasCreator = create.Creator != Creator.None;
                WriteHead(
                    to,
                    CommandType.CreateTopic,
                    level == FormatLevel.First ? (short)2
                        : hasCreator ? (short)5
                        : (short)4
                );
                to.WriteTopicId(create.Id);
                to.WriteName(create.Name);
                to.WriteInt64(create.Created.Value);
                to.WriteSettings(create.Settings, level);
                to.WritePartitions(create.Partitions);
                if (hasCreator)
                {
                    to.WriteCreator(create.Creator);
                }

                break;
            case AlterTopicCommand alter:
                WriteHead(to, CommandType.AlterTopic, level == FormatLevel.First ? (short)2 : null);
                to.WriteTopicId(alter.Id);
                to.WriteInt64(alter.ExpectedVersion);
                to.WriteSettings(alter.Settings, level);
                break;
            case DeleteTopicCommand delete:
                WriteHead(to, CommandType.DeleteTopic, delete.KeptUntil.IsNone ? (short)1 : (short)2);
                to.WriteDeletion(delete);
                break;
            case RestoreTopicCommand restore:
                WriteHead(to, CommandType.RestoreTopic);
                to.WriteTopicId(restore.Id);
                to.WriteName(restore.Name);
                to.WriteInt64(restore.At.Value);
                break;
            case AddDeadLetterSourceCommand source:
                WriteHead(to, CommandType.AddDeadLetterSource);
                to.WriteTopicId(source.DeadLetters);
                to.WriteName(source.Source);
                break;
            case RemoveSourceCommand removed:
                WriteHead(to, CommandType.RemoveSource);
                to.WriteName(removed.Topic);
                to.WriteName(removed.Source);
                break;
            case ForgetMissedMarkersCommand forget:
                WriteHead(to, CommandType.ForgetMissedMarkers);
                to.WriteTopicId(forget.Id);
                to.WriteInt64(forget.ExpectedVersion);
                break;
            case RegisterBrokerCommand register:
                // Write version 1 when possible, so that older nodes can read it during a rolling upgrade.
                Endpoint? external = register.Endpoints.KafkaExternal;
                bool hasKafka = (register.Endpoints.Kafka ?? external) is not null;
                WriteHead(
                    to,
                    CommandType.RegisterBroker,
                    external is not null ? (short)3
                        : hasKafka ? (short)2
                        : (short)1
                );
                to.WriteName(register.Node.Value);
                to.WriteGuid(register.Incarnation);
                to.WriteInt64(register.Previous.Value);
                to.WriteEndpoints(register.Endpoints);
                to.WriteName(register.Rack ?? string.Empty);
                if (hasKafka)
                {
                    to.WriteKafka(register.Endpoints);
                }

                if (external is not null)
                {
                    to.WriteEndpoint(external);
                    to.WriteBoolean(register.KeepsEpoch);
                }

                break;
            case AlterBrokerCommand alter:
                WriteHead(to, CommandType.AlterBroker);
                to.WriteName(alter.Node.Value);
                to.WriteInt64(alter.Epoch.Value);
                to.WriteByte((byte)alter.Change);
                break;
            case UnregisterBrokerCommand unregister:
                WriteHead(to, CommandType.UnregisterBroker);
                to.WriteName(unregister.Node.Value);
                to.WriteInt64(unregister.Epoch.Value);
                break;
            case AlterPartitionsCommand alter:
                WriteHead(to, CommandType.AlterPartitions);
                to.WriteChanges(alter.Changes);
                break;
            case AlterInSyncCommand alter:
                WriteHead(to, CommandType.AlterInSync);
                to.WriteInSync(alter);
                break;
            case AddPartitionsCommand add:
                WriteAddPartitions(to, add, level);
                break;
            case EndSplitCommand end:
                WriteHead(to, CommandType.EndSplit);
                to.WriteTopicId(end.Parent.Topic);
                to.WriteInt32(end.Parent.Partition.Value);
                to.WriteInt32(end.LeaderEpoch.Value);
                to.WriteInt64(end.End.Value);
                to.WriteInt32(end.Partitions);
                break;
            case ReportLossCommand loss:
                WriteHead(to, CommandType.ReportLoss);
                to.WriteTopicId(loss.Partition.Topic);
                to.WriteInt32(loss.Partition.Partition.Value);
                to.WriteInt32(loss.LeaderEpoch.Value);
                to.WriteInt64(loss.Range.First.Value);
                to.WriteInt64(loss.Range.End.Value);
                break;
            case RecordLossCommand loss:
                WriteHead(to, CommandType.RecordLoss);
                to.WriteLoss(loss);
                break;
            case ClearLossCommand clear:
                WriteHead(to, CommandType.ClearLoss);
                to.WriteInt64(clear.Through);
                break;
            case SetReassignmentRateCommand rate:
                WriteHead(to, CommandType.SetReassignmentRate);
                to.WriteInt64(rate.BytesPerSecond);
                break;
            case CreateGroupCommand create:
                WriteHead(to, CommandType.CreateGroup);
                to.WriteGroupCreation(create);
                break;
            case DeclareGroupCommand declare:
                WriteHead(to, CommandType.DeclareGroup);
                to.WriteGroupCreation(declare.Group);
                to.WriteInt64(declare.ExpectedVersion);
                to.WriteGroupSettings(declare.Settings);
                break;
            case AlterGroupCommand alter:
                WriteHead(to, CommandType.AlterGroup);
                to.WriteGroupId(alter.Id);
                to.WriteByte((byte)alter.Change);
                to.WriteInt64(alter.At.Value);
                break;
            case RebalanceGroupCommand rebalance:
                WriteHead(to, CommandType.RebalanceGroup, rebalance.Phase == RebalancePhase.None ? (short)1 : (short)2);
                to.WriteRebalance(rebalance);
                break;
            case UpdateMembersCommand update:
                WriteHead(to, CommandType.UpdateMembers);
                to.WriteMemberUpdate(update);
                break;
            case AlterOffsetsCommand alter:
                WriteHead(to, CommandType.AlterOffsets);
                to.WriteOffsetChanges(alter);
                break;
            case DeleteGroupCommand delete:
                WriteHead(to, CommandType.DeleteGroup);
                to.WriteGroupId(delete.Id);
                to.WriteInt64(delete.ExpectedVersion);
                break;
            case AlterTransactionsCommand alter:
                bool haveCreators = AlterTransactionsCommand.HaveCreators(alter.Changes);
                WriteHead(to, CommandType.AlterTransactions, haveCreators ? (short)2 : (short)1);
                to.WriteTransactionChanges(alter, haveCreators);
                break;
            case AlterAccessCommand alter:
                WriteHead(to, CommandType.AlterAccess);
                to.WriteAccessChanges(alter);
                break;
            case AlterSettingsCommand alter:
                WriteHead(to, CommandType.AlterSettings);
                to.WriteSettingChanges(alter);
                break;
            case RegisterSchemaCommand register:
                WriteHead(to, CommandType.RegisterSchema);
                to.WriteRegistration(register);
                break;
            case DeleteSchemasCommand delete:
                WriteHead(to, CommandType.DeleteSchemas);
                to.WriteText(delete.Subject);
                to.WriteInt32(delete.Version);
                to.WriteBoolean(delete.IsPermanent);
                break;
            case SetSchemaSettingCommand set:
                WriteHead(to, CommandType.SetSchemaSetting);
                to.WriteText(set.Subject);
                to.WriteByte((byte)set.Setting);
                to.WriteByte((byte)set.Value);
                to.WriteBoolean(set.IsForced);
                break;
            case AlterTenantCommand alter:
                WriteHead(
                    to,
                    CommandType.AlterTenant,
                    alter.Change is TenantChange.SetQuota { Quota: var quota, Subject: var subject }
                    && quota.HasNonTenantUsageLimits(subject)
                        ? (short)2
                        : (short)1
                );
                to.WriteTenantChange(alter.Change);
                break;
            case ImportCommand import:
                WriteHead(to, CommandType.Import);
                to.WriteImport(import);
                break;
            case AlterJobCommand alter:
                WriteHead(to, CommandType.AlterJob);
                to.WriteJob(alter.Evicts > 0 ? -alter.Evicts : alter.Id, alter.ExpectedVersion, alter.IsActive, alter.Document);
                break;
            case RaiseLevelCommand raise:
                WriteHead(to, CommandType.RaiseLevel);
                to.WriteByte(raise.Level);
                break;
            default:
                throw new InvariantViolationException($"command {command.GetType().Name} has no encoding");
        }
    }

    private static Result<MetadataCommand> DecodeFields(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        short type = from.ReadInt16();
        short version = from.ReadInt16();
        if (from.IsBroken)
        {
            return new Error(ErrorCode.CorruptLog, $"a metadata command of {bytes.Length} bytes is truncated");
        }

        if (!Enum.IsDefined((CommandType)type))
        {
            return Newer($"metadata command type {type} is unknown to this program");
        }

        short newest = NewestVersion((CommandType)type);
        if (version < 1 || version > newest)
        {
            return Newer($"metadata command {(CommandType)type} has version {version}; this program supports 1 to {newest}");
        }

        MetadataCommand command = ReadFields((CommandType)type, version, ref from);
        if (
            command is FormClusterCommand { Level: > FormatLevel.Newest } or RaiseLevelCommand { Level: > FormatLevel.Newest }
            && from.IsAtEnd
        )
        {
            return Newer($"the cluster's format level is above {FormatLevel.Newest}, the highest that this program supports");
        }

        return from.IsAtEnd
            ? command
            : new Error(ErrorCode.CorruptLog, $"the fields of metadata command {(CommandType)type} do not fit its {bytes.Length} bytes");
    }

    private static MetadataCommand ReadFields(CommandType type, short version, ref FieldReader from)
    {
        switch (type)
        {
            case CommandType.FormCluster:
                FormClusterCommand form = new(from.ReadName(ClusterName.MaxLength))
                {
                    Level = version == 1 ? FormatLevel.First : from.ReadByte(),
                };
                if (version == 2 && form.Level == FormatLevel.First)
                {
                    from.Break(); // Not canonical: this value is encoded as version 1.
                }

                return form;
            case CommandType.AllocateProducerIds:
                return new AllocateProducerIdsCommand(from.ReadInt32());
            case CommandType.CreateTopic:
                TopicId created = from.ReadTopicId();
                string name = from.ReadName(TopicName.MaxStoredLength);
                UnixMillis when = new(from.ReadInt64());
                TopicSettings settings = from.ReadSettings(version);
                CreateTopicCommand create = new(
                    created,
                    name,
                    settings,
                    version == 1 ? from.ReadPartitionsV1([]) : from.ReadPartitions([]),
                    when
                );
                return version < 5 ? create : create with { Creator = from.ReadCreator(mayBeNone: false) };
            case CommandType.AlterTopic:
                TopicId altered = from.ReadTopicId();
                long expectedVersion = from.ReadInt64();
                return new AlterTopicCommand(altered, from.ReadSettings(version), expectedVersion);
            case CommandType.DeleteTopic:
                return from.ReadDeletion(version);
            case CommandType.RestoreTopic:
                return new RestoreTopicCommand(
                    from.ReadTopicId(),
                    from.ReadName(TopicName.MaxStoredLength),
                    new UnixMillis(from.ReadInt64())
                );
            case CommandType.AddDeadLetterSource:
                return new AddDeadLetterSourceCommand(from.ReadTopicId(), from.ReadName(TopicName.MaxStoredLength));
            case CommandType.RemoveSource:
                return new RemoveSourceCommand(from.ReadName(TopicName.MaxStoredLength), from.ReadName(TopicName.MaxStoredLength));
            case CommandType.ForgetMissedMarkers:
                return new ForgetMissedMarkersCommand(from.ReadTopicId(), from.ReadInt64());
            case CommandType.RegisterBroker:
                NodeId node = from.ReadNode();
                Guid incarnation = from.ReadGuid();
                BrokerEpoch previous = new(from.ReadInt64());
                RegisterBrokerCommand register = new(node, incarnation, from.ReadEndpoints(), from.ReadRack(), previous);
                if (version == 1)
                {
                    return register;
                }

                BrokerEndpoints endpoints = from.ReadKafka(register.Endpoints);
                if (version == 3)
                {
                    return register with
                    {
                        Endpoints = endpoints with { KafkaExternal = from.ReadEndpoint() },
                        KeepsEpoch = from.ReadBoolean(),
                    };
                }

                if (endpoints.Kafka is null)
                {
                    from.Break(); // Not canonical: this value is encoded as version 1.
                }

                return register with
                {
                    Endpoints = endpoints,
                };
            case CommandType.AlterBroker:
                return new AlterBrokerCommand(from.ReadNode(), new BrokerEpoch(from.ReadInt64()), (BrokerChange)from.ReadByte());
            case CommandType.UnregisterBroker:
                return new UnregisterBrokerCommand(from.ReadNode(), new BrokerEpoch(from.ReadInt64()));
            case CommandType.AlterPartitions:
                return new AlterPartitionsCommand(from.ReadChanges());
            case CommandType.AlterInSync:
                return from.ReadInSync();
            case CommandType.AddPartitions:
                return ReadAddPartitions(ref from, version);
            case CommandType.EndSplit:
                TopicPartition parent = new(from.ReadTopicId(), new PartitionIndex(from.ReadInt32()));
                return new EndSplitCommand(
                    parent,
                    new LeaderEpoch(from.ReadInt32()),
                    new Offset(from.ReadInt64()),
                    version == 1 ? PartitionLayout.MaxPartitions : from.ReadInt32()
                );
            case CommandType.ReportLoss:
                TopicPartition lost = new(from.ReadTopicId(), new PartitionIndex(from.ReadInt32()));
                LeaderEpoch epoch = new(from.ReadInt32());
                return new ReportLossCommand(lost, epoch, new OffsetRange(new Offset(from.ReadInt64()), new Offset(from.ReadInt64())));
            case CommandType.RecordLoss:
                return from.ReadLoss();
            case CommandType.ClearLoss:
                return new ClearLossCommand(from.ReadInt64());
            case CommandType.SetReassignmentRate:
                return new SetReassignmentRateCommand(from.ReadInt64());
            case CommandType.CreateGroup:
                return from.ReadGroupCreation();
            case CommandType.DeclareGroup:
                return new DeclareGroupCommand(from.ReadGroupCreation(), from.ReadInt64(), from.ReadGroupSettings());
            case CommandType.AlterGroup:
                return new AlterGroupCommand(from.ReadGroupId(), (GroupChange)from.ReadByte(), new UnixMillis(from.ReadInt64()));
            case CommandType.RebalanceGroup:
                return from.ReadRebalance() with { Phase = version == 1 ? RebalancePhase.None : from.ReadPhase() };
            case CommandType.UpdateMembers:
                return from.ReadMemberUpdate();
            case CommandType.AlterOffsets:
                return from.ReadOffsetChanges();
            case CommandType.DeleteGroup:
                return new DeleteGroupCommand(from.ReadGroupId(), from.ReadInt64());
            case CommandType.AlterTransactions:
                return from.ReadTransactionChanges(haveCreators: version == 2);
            case CommandType.AlterAccess:
                return from.ReadAccessChanges();
            case CommandType.AlterSettings:
                return from.ReadSettingChanges();
            case CommandType.RegisterSchema:
                return from.ReadRegistration();
            case CommandType.DeleteSchemas:
                return new DeleteSchemasCommand(from.ReadText(SubjectName.MaxLength), from.ReadInt32(), from.ReadBoolean());
            case CommandType.SetSchemaSetting:
                return new SetSchemaSettingCommand(
                    from.ReadText(SubjectName.MaxLength),
                    (SchemaSetting)from.ReadByte(),
                    from.ReadByte(),
                    from.ReadBoolean()
                );
            case CommandType.AlterTenant:
                return new AlterTenantCommand(from.ReadTenantChange(version));
            case CommandType.Import:
                return from.ReadImport();
            case CommandType.AlterJob:
                return from.ReadJobCommand();
            case CommandType.RaiseLevel:
                return new RaiseLevelCommand(from.ReadByte());
            default:
                throw new InvariantViolationException($"command type {type} has no decoding");
        }
    }

    private static void WriteHead(IBufferWriter<byte> to, CommandType type, short? version = null)
    {
        to.WriteInt16((short)type);
        to.WriteInt16(version ?? NewestVersion(type));
    }

    private static void WriteAddPartitions(IBufferWriter<byte> to, AddPartitionsCommand add, byte level)
    {
        WriteHead(to, CommandType.AddPartitions, level == FormatLevel.First ? (short)1 : null);
        to.WriteTopicId(add.Topic);
        to.WriteInt64(add.ExpectedVersion);
        to.WriteInt32(add.Narrowed.Count);
        foreach (NarrowedRange cut in add.Narrowed)
        {
            to.WriteInt32(cut.Partition.Value);
            to.WriteUInt32(cut.Keys.First);
            to.WriteUInt32(cut.Keys.Last);
        }

        to.WriteInt32(add.Added[0].Index.Value);
        to.WritePartitions(add.Added);
        if (level != FormatLevel.First)
        {
            to.WriteInt64(add.AddedAt.Value);
        }
    }

    private static AddPartitionsCommand ReadAddPartitions(ref FieldReader from, short version)
    {
        TopicId topic = from.ReadTopicId();
        long expectedVersion = from.ReadInt64();
        NarrowedRange[] narrowed = new NarrowedRange[from.ReadCount(itemSize: 12, PartitionLayout.MaxPartitions)];
        for (int i = 0; i < narrowed.Length; i++)
        {
            narrowed[i] = new NarrowedRange(new PartitionIndex(from.ReadInt32()), new HashRange(from.ReadUInt32(), from.ReadUInt32()));
        }

        int firstIndex = from.ReadInt32();
        if (firstIndex is < 0 or >= PartitionLayout.MaxPartitions)
        {
            from.Break();
        }

        IReadOnlyList<PartitionImage> added = from.ReadPartitions([], firstIndex);
        return new AddPartitionsCommand(topic, expectedVersion, narrowed, added)
        {
            AddedAt = version < 2 ? UnixMillis.None : new UnixMillis(from.ReadInt64()),
        };
    }

    private static Error Newer(string what) =>
        new(
            ErrorCode.UnsupportedBatchVersion,
            what + "; the data was written by a newer goqueue-server: start that version or a later one"
        );
}
