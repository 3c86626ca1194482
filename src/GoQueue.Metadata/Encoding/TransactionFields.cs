using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Encoding;

/// <summary>Transactions in commands and snapshots (docs/internals/formats/metadata-commands.md, metadata-snapshot.md).</summary>
internal static class TransactionFields
{
    private const int SmallestChange = 1 + 8 + 2;
    private const int SmallestTransaction = 2 + 8 + 2 + 4 + 1 + 2 + 8 + 8 + 8 + 8 + 8 + 8 + 2 + 1 + 8 + 2 + 1 + 4;
    private const int PartitionSize = 16 + 4;

    /// <summary>A flag bit in the byte that holds a transaction's outcome or the state of an ending transaction.</summary>
    private const byte KeepsPartitions = 0x10;

    /// <summary>A flag bit in the byte that holds a transaction's outcome.</summary>
    private const byte KeepsIdentity = 0x20;

    private enum ChangeKind : byte
    {
        Begin = 1,
        Register = 2,
        End = 3,
        Complete = 4,
        Expire = 5,
        Hear = 6,
    }

    public static void WriteTransactionChanges(this IBufferWriter<byte> to, AlterTransactionsCommand command, bool haveCreators)
    {
        to.WriteInt64(command.At.Value);
        to.WriteInt32(command.Changes.Count);
        foreach (TransactionChange change in command.Changes)
        {
            switch (change)
            {
                case TransactionChange.Begin begin:
                    to.WriteByte((byte)ChangeKind.Begin);
                    to.WriteName(begin.Name);
                    to.WriteInt32(begin.TimeoutMillis);
                    to.WriteBoolean(begin.IsOpened);
                    to.WriteName(begin.ClientHost);
                    to.WriteId(begin.Exchanges);
                    if (haveCreators)
                    {
                        to.WriteCreator(begin.Creator);
                    }

                    break;
                case TransactionChange.Register register:
                    to.WriteHead(ChangeKind.Register, register.Id);
                    to.WriteBoolean(register.Opens);
                    to.WritePartitionIds(register.Partitions);
                    break;
                case TransactionChange.End end:
                    to.WriteHead(ChangeKind.End, end.Id);
                    to.WriteByte(
                        (byte)((int)end.How | (end.KeepsPartitions ? KeepsPartitions : 0) | (end.KeepsIdentity ? KeepsIdentity : 0))
                    );
                    break;
                case TransactionChange.Complete complete:
                    to.WriteHead(ChangeKind.Complete, complete.Markers);
                    break;
                case TransactionChange.RecordHeartbeat hear:
                    to.WriteHead(ChangeKind.Hear, hear.Id);
                    break;
                case TransactionChange.Expire expire:
                    to.WriteHead(ChangeKind.Expire, expire.Id);
                    break;
                default:
                    throw new InvariantViolationException($"change {change.GetType().Name} of a transaction has no encoding");
            }
        }
    }

    public static AlterTransactionsCommand ReadTransactionChanges(this ref FieldReader from, bool haveCreators)
    {
        UnixMillis at = new(from.ReadInt64());
        TransactionChange[] changes = new TransactionChange[from.ReadCount(SmallestChange, AlterTransactionsCommand.MaxChanges)];
        for (int i = 0; i < changes.Length; i++)
        {
            changes[i] = ReadChange(ref from, haveCreators);
        }

        if (haveCreators && !AlterTransactionsCommand.HaveCreators(changes))
        {
            from.Break(); // Not canonical: this value is encoded as version 1.
        }

        return new AlterTransactionsCommand(changes, at);
    }

    public static void WriteTransactions(this IBufferWriter<byte> to, TransactionRegistry transactions, bool haveCreators)
    {
        to.WriteInt32(transactions.Count);
        foreach (TransactionImage transaction in transactions.All)
        {
            to.WriteName(transaction.Name);
            to.WriteId(new TransactionId(transaction.ProducerId, transaction.Epoch));
            to.WriteInt32(transaction.TimeoutMillis);
            to.WriteByte((byte)((int)transaction.State | (transaction.KeepsPartitions ? KeepsPartitions : 0)));
            to.WriteName(transaction.ClientHost);
            to.WriteInt64(transaction.StartedAt.Value);
            to.WriteInt64(transaction.LastHeartbeat.Value);
            to.WriteInt64(transaction.LastUsed.Value);
            to.WriteInt64(transaction.Version);
            to.WriteInt64(transaction.Successor.Value);
            to.WriteId(transaction.Ended);
            to.WriteByte((byte)transaction.EndedAs);
            to.WriteId(transaction.Kept);
            to.WriteByte((byte)transaction.KeptAs);
            to.WritePartitionIds(transaction.Partitions);
            if (haveCreators)
            {
                to.WriteCreator(transaction.Creator);
            }
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static TransactionRegistry? ReadTransactions(this ref FieldReader from, ProducerId nextProducerId, bool haveCreators)
    {
        TransactionRegistry.Builder transactions = new(TransactionRegistry.Empty);
        string previous = string.Empty;
        int count = from.ReadCount(SmallestTransaction, TransactionRegistry.MaxCount);
        for (int i = 0; i < count; i++)
        {
            TransactionImage transaction = ReadTransaction(ref from);
            transaction = haveCreators ? transaction with { Creator = from.ReadCreator(mayBeNone: true) } : transaction;
            bool isFine =
                !from.IsBroken
                && string.CompareOrdinal(previous, transaction.Name) < 0
                && transaction.Version >= 1
                && transaction.Fits(nextProducerId)
                && !transactions.TryGet(transaction.ProducerId, out _)
                && !transactions.TryGet(transaction.Successor, out _);
            if (!isFine)
            {
                return null;
            }

            previous = transaction.Name;
            transactions.Put(transaction);
        }

        return from.IsBroken ? null : transactions.Build();
    }

    private static TransactionChange ReadChange(ref FieldReader from, bool haveCreators)
    {
        ChangeKind kind = (ChangeKind)from.ReadByte();
        if (kind == ChangeKind.Begin)
        {
            TransactionChange.Begin begin = new(
                from.ReadName(TransactionName.MaxLength),
                from.ReadInt32(),
                from.ReadBoolean(),
                from.ReadName(TransactionImage.MaxHostLength)
            )
            {
                Exchanges = from.ReadId(),
            };
            return haveCreators ? begin with { Creator = from.ReadCreator(mayBeNone: true) } : begin;
        }

        TransactionId id = from.ReadId();
        switch (kind)
        {
            case ChangeKind.Register:
                bool opens = from.ReadBoolean();
                return new TransactionChange.Register(id, from.ReadPartitionIds()) { Opens = opens };
            case ChangeKind.End:
                int how = from.ReadByte();
                return new TransactionChange.End(id, (TransactionEnd)(how & ~(KeepsPartitions | KeepsIdentity)))
                {
                    KeepsPartitions = (how & KeepsPartitions) != 0,
                    KeepsIdentity = (how & KeepsIdentity) != 0,
                };
            case ChangeKind.Complete:
                return new TransactionChange.Complete(id);
            case ChangeKind.Hear:
                return new TransactionChange.RecordHeartbeat(id);
            default:
                if (kind != ChangeKind.Expire)
                {
                    from.Break();
                }

                return new TransactionChange.Expire(id);
        }
    }

    private static TransactionImage ReadTransaction(ref FieldReader from)
    {
        string name = from.ReadName(TransactionName.MaxLength);
        TransactionId id = from.ReadId();
        int timeoutMillis = from.ReadInt32();
        int state = from.ReadByte();
        return new TransactionImage
        {
            Name = name,
            ProducerId = id.Producer,
            Epoch = id.Epoch,
            TimeoutMillis = timeoutMillis,
            State = (TransactionState)(state & ~KeepsPartitions),
            KeepsPartitions = (state & KeepsPartitions) != 0,
            ClientHost = from.ReadName(TransactionImage.MaxHostLength),
            StartedAt = new UnixMillis(from.ReadInt64()),
            LastHeartbeat = new UnixMillis(from.ReadInt64()),
            LastUsed = new UnixMillis(from.ReadInt64()),
            Version = from.ReadInt64(),
            Successor = new ProducerId(from.ReadInt64()),
            Ended = from.ReadId(),
            EndedAs = (TransactionEnd)from.ReadByte(),
            Kept = from.ReadId(),
            KeptAs = (KeptIdentity)from.ReadByte(),
            Partitions = from.ReadPartitionIds(),
        };
    }

    private static void WriteHead(this IBufferWriter<byte> to, ChangeKind kind, TransactionId id)
    {
        to.WriteByte((byte)kind);
        to.WriteId(id);
    }

    private static void WriteId(this IBufferWriter<byte> to, TransactionId id)
    {
        to.WriteInt64(id.Producer.Value);
        to.WriteInt16(id.Epoch);
    }

    private static TransactionId ReadId(this ref FieldReader from) => new(new ProducerId(from.ReadInt64()), from.ReadInt16());

    private static void WritePartitionIds(this IBufferWriter<byte> to, IReadOnlyList<TopicPartition> partitions)
    {
        to.WriteInt32(partitions.Count);
        foreach (TopicPartition partition in partitions)
        {
            to.WriteTopicId(partition.Topic);
            to.WriteInt32(partition.Partition.Value);
        }
    }

    private static TopicPartition[] ReadPartitionIds(this ref FieldReader from)
    {
        TopicPartition[] partitions = new TopicPartition[from.ReadCount(PartitionSize, TransactionImage.MaxPartitions)];
        for (int i = 0; i < partitions.Length; i++)
        {
            partitions[i] = new TopicPartition(from.ReadTopicId(), new PartitionIndex(from.ReadInt32()));
        }

        return partitions;
    }
}
