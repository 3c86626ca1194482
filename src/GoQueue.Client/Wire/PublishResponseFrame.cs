using System.Text;
using GoQueue.Client.Errors;
using GoQueue.Client.Transport;
using GoQueue.Core;

namespace GoQueue.Client.Wire;

/// <summary>The response to one batch: <c>goqueue.v1.PublishStreamResponse</c>.</summary>
internal readonly struct PublishResponseFrame
{
    public ulong Correlation { get; private init; }

    /// <summary>The batch's first offset; -1 if it was rejected, or with acks=none.</summary>
    public long BaseOffset { get; private init; }

    /// <summary><see cref="ErrorCode.None"/> when stored.</summary>
    public Error Error { get; private init; }

    public int Replicas { get; private init; }

    public bool Flushed { get; private init; }

    /// <summary>Largest timestamp of the batch as stored, ms.</summary>
    public long TimestampMillis { get; private init; }

    /// <summary>The deduplicated messages, or null if there are none.</summary>
    public DuplicateMessage[]? Duplicates { get; private init; }

    /// <summary>The current leader, if the responding node is not the leader.</summary>
    public LeaderHint? Leader { get; private init; }

    /// <summary>Creates an error response for the batch that caused a call to fail.</summary>
    public static PublishResponseFrame Refused(Error error) => new() { BaseOffset = -1, Error = error };

    public static PublishResponseFrame Parse(ReadOnlySpan<byte> message)
    {
        ulong correlation = 0;
        long baseOffset = 0;
        long timestamp = 0;
        int error = 0;
        string detail = "";
        int replicas = 0;
        bool flushed = false;
        LeaderHint? leader = null;
        List<DuplicateMessage>? duplicates = null;
        ProtoReader reader = new(message);
        while (reader.MoveNext())
        {
            switch (reader.Field)
            {
                case 1:
                    correlation = reader.Number();
                    break;
                case 2:
                    baseOffset = (long)reader.Number();
                    break;
                case 3:
                    error = (int)reader.Number();
                    break;
                case 4:
                    detail = Encoding.UTF8.GetString(reader.Bytes());
                    break;
                case 5:
                    ReadDurability(reader.Bytes(), out replicas, out flushed);
                    break;
                case 6:
                    timestamp = (long)reader.Number();
                    break;
                case 7:
                    Contracts.V1.PartitionLeader named = Contracts.V1.PartitionLeader.Parser.ParseFrom(reader.Bytes());
                    leader = named.Node.Length == 0 ? null : new LeaderHint(named.Node, named.Endpoint, named.LeaderEpoch);
                    break;
                case 8:
                    Contracts.V1.RepeatedMessage repeat = Contracts.V1.RepeatedMessage.Parser.ParseFrom(reader.Bytes());
                    (duplicates ??= []).Add(
                        new DuplicateMessage(
                            repeat.Index,
                            repeat.Offset,
                            DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, repeat.TimestampMs))
                        )
                        {
                            Partition = repeat.HasPartition ? repeat.Partition : null,
                        }
                    );
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return new PublishResponseFrame
        {
            Correlation = correlation,
            BaseOffset = baseOffset,
            Error = error == 0 ? default : ErrorNames.OfNumber(error, detail),
            Replicas = replicas,
            Flushed = flushed,
            TimestampMillis = timestamp,
            Leader = leader,
            Duplicates = duplicates?.ToArray(),
        };
    }

    private static void ReadDurability(ReadOnlySpan<byte> message, out int replicas, out bool flushed)
    {
        replicas = 0;
        flushed = false;
        ProtoReader reader = new(message);
        while (reader.MoveNext())
        {
            switch (reader.Field)
            {
                case 2:
                    replicas = (int)reader.Number();
                    break;
                case 3:
                    flushed = reader.Number() != 0;
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }
    }
}
