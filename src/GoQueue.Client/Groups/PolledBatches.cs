using System.Text;
using GoQueue.Client.Wire;
using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>
/// <c>goqueue.v1.LeasedBatches</c>, with the record batches as ranges of the receive buffer. Fields: topic 1, batches 2 (repeated), leases
/// 3.
/// </summary>
internal sealed record PolledBatches(string Topic, IReadOnlyList<Range> Batches, PartitionLeases Leases)
{
    /// <summary>The partitions of a <c>GroupsPollResponse</c>, field 2.</summary>
    public static List<PolledBatches> Parse(ReadOnlySpan<byte> response)
    {
        List<PolledBatches> partitions = [];
        ProtoReader reader = new(response);
        while (reader.MoveNext())
        {
            if (reader.Field == 2)
            {
                ReadOnlySpan<byte> partition = reader.Bytes();
                partitions.Add(ParseOne(partition, reader.BytesStart));
            }
            else
            {
                reader.Skip();
            }
        }

        return partitions;
    }

    /// <summary>Reads the token (field 3) to send back with the next poll.</summary>
    public static string ReceivedOf(ReadOnlySpan<byte> response) => TextOf(response, 3);

    /// <summary>Reads the broker's warning (field 7), which is usually empty.</summary>
    public static string WarningOf(ReadOnlySpan<byte> response) => TextOf(response, 7);

    /// <summary>Reads the visibility timeout of a declared group (field 4).</summary>
    public static TimeSpan? GroupVisibilityOf(ReadOnlySpan<byte> response)
    {
        ProtoReader reader = new(response);
        while (reader.MoveNext())
        {
            if (reader.Field == 4)
            {
                return TimeSpan.FromMilliseconds((long)reader.Number());
            }

            reader.Skip();
        }

        return null;
    }

    /// <summary>Reads the results of the poll's acknowledgements (field 5).</summary>
    public static List<SettleResult> AckResultsOf(ReadOnlySpan<byte> response)
    {
        List<SettleResult> results = [];
        ProtoReader reader = new(response);
        while (reader.MoveNext())
        {
            if (reader.Field == 5)
            {
                results.Add(SettleResult.Parser.ParseFrom(reader.Bytes()));
            }
            else
            {
                reader.Skip();
            }
        }

        return results;
    }

    /// <summary>Reads whether the next poll may carry acknowledgements (field 6).</summary>
    public static bool AcceptsAcks(ReadOnlySpan<byte> response)
    {
        ProtoReader reader = new(response);
        while (reader.MoveNext())
        {
            if (reader.Field == 6)
            {
                return reader.Number() != 0;
            }

            reader.Skip();
        }

        return false;
    }

    private static string TextOf(ReadOnlySpan<byte> response, int field)
    {
        ProtoReader reader = new(response);
        while (reader.MoveNext())
        {
            if (reader.Field == field)
            {
                return Encoding.UTF8.GetString(reader.Bytes());
            }

            reader.Skip();
        }

        return "";
    }

    private static PolledBatches ParseOne(ReadOnlySpan<byte> message, int start)
    {
        string topic = "";
        List<Range> batches = [];
        PartitionLeases leases = new();
        ProtoReader reader = new(message);
        while (reader.MoveNext())
        {
            switch (reader.Field)
            {
                case 1:
                    topic = Encoding.UTF8.GetString(reader.Bytes());
                    break;
                case 2:
                    int length = reader.Bytes().Length;
                    batches.Add(new Range(start + reader.BytesStart, start + reader.BytesStart + length));
                    break;
                case 3:
                    leases = PartitionLeases.Parser.ParseFrom(reader.Bytes());
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return new PolledBatches(topic, batches, leases);
    }
}
