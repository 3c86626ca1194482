using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes brokers and their endpoints (docs/internals/formats/metadata-commands.md).</summary>
internal static class BrokerFields
{
    private const int SmallestBroker = 2 + 16 + 8 + (3 * 6) + 2 + 1;
    private const int LostReplicaBytes = 16 + 4 + 16 + 4;

    [Flags]
    private enum Flags : byte
    {
        Fenced = 1,
        Draining = 2,
        Stopping = 4,
        HasKafkaExternal = 8,
        HasLostReplicas = 16,
    }

    public static void WriteEndpoints(this IBufferWriter<byte> to, BrokerEndpoints endpoints)
    {
        to.WriteEndpoint(endpoints.Peer);
        to.WriteEndpoint(endpoints.Http);
        to.WriteEndpoint(endpoints.Grpc);
    }

    /// <summary>Writes the Kafka endpoint, which is stored separately from the others. Port 0 means none.</summary>
    public static void WriteKafka(this IBufferWriter<byte> to, BrokerEndpoints endpoints) =>
        to.WriteEndpoint(endpoints.Kafka ?? new Endpoint(string.Empty, 0));

    public static BrokerEndpoints ReadKafka(this ref FieldReader from, BrokerEndpoints endpoints)
    {
        Endpoint kafka = from.ReadEndpoint();
        if (kafka is { Port: 0, Host.Length: > 0 })
        {
            from.Break(); // The encoder never writes a host with port 0.
        }

        return kafka.Port == 0 ? endpoints : endpoints with { Kafka = kafka };
    }

    public static BrokerEndpoints ReadEndpoints(this ref FieldReader from) =>
        new(from.ReadEndpoint(), from.ReadEndpoint(), from.ReadEndpoint());

    /// <summary>Reads the rack. An empty string means none.</summary>
    public static string? ReadRack(this ref FieldReader from) =>
        from.ReadName(RegisterBrokerCommand.MaxRackLength) is { Length: > 0 } rack ? rack : null;

    public static void WriteBrokers(this IBufferWriter<byte> to, IReadOnlyList<BrokerImage> brokers, byte level)
    {
        to.WriteInt32(brokers.Count);
        foreach (BrokerImage broker in brokers)
        {
            to.WriteName(broker.Node.Value);
            to.WriteGuid(broker.Incarnation);
            to.WriteInt64(broker.Epoch.Value);
            to.WriteEndpoints(broker.Endpoints);
            if (level != FormatLevel.First)
            {
                to.WriteKafka(broker.Endpoints);
            }

            to.WriteName(broker.Rack ?? string.Empty);
            to.WriteByte(
                (byte)(
                    (broker.IsFenced ? Flags.Fenced : 0)
                    | (broker.IsDraining ? Flags.Draining : 0)
                    | (broker.IsStopping ? Flags.Stopping : 0)
                    | (broker.Endpoints.KafkaExternal is null ? 0 : Flags.HasKafkaExternal)
                    | (broker.LostReplicas.IsEmpty ? 0 : Flags.HasLostReplicas)
                )
            );
            if (broker.Endpoints.KafkaExternal is { } external)
            {
                to.WriteEndpoint(external);
            }

            if (!broker.LostReplicas.IsEmpty)
            {
                to.WriteLostReplicas(broker.LostReplicas);
            }
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static BrokerRegistry? ReadBrokers(this ref FieldReader from, Dictionary<string, NodeId> names, long version, bool hasKafka)
    {
        BrokerRegistry brokers = BrokerRegistry.Empty;
        NodeId? previous = null;
        int count = from.ReadCount(SmallestBroker, BrokerRegistry.MaxBrokers);
        for (int i = 0; i < count; i++)
        {
            string name = from.ReadName(ClusterName.MaxLength);
            if (!names.TryGetValue(name, out NodeId node))
            {
                names.Add(name, node = new NodeId(name));
            }

            Guid incarnation = from.ReadGuid();
            BrokerEpoch epoch = new(from.ReadInt64());
            BrokerEndpoints endpoints = hasKafka ? from.ReadKafka(from.ReadEndpoints()) : from.ReadEndpoints();
            string? rack = from.ReadRack();
            Flags flags = (Flags)from.ReadByte();
            if (hasKafka && flags.HasFlag(Flags.HasKafkaExternal))
            {
                endpoints = endpoints with { KafkaExternal = from.ReadEndpoint() };
                flags &= ~Flags.HasKafkaExternal;
            }

            ImmutableArray<LostReplica> lost = hasKafka && flags.HasFlag(Flags.HasLostReplicas) ? from.ReadLostReplicas() : [];
            flags &= lost.IsEmpty ? flags : ~Flags.HasLostReplicas;
            bool isFine =
                !from.IsBroken
                && new RegisterBrokerCommand(node, incarnation, endpoints, rack, epoch).Validate() is null
                && !epoch.IsNone
                && epoch.Value <= version
                && flags <= (Flags.Fenced | Flags.Draining | Flags.Stopping)
                && (previous is not { } before || before.CompareTo(node) < 0);
            if (!isFine)
            {
                return null;
            }

            previous = node;
            brokers = brokers.With(
                new BrokerImage
                {
                    Node = node,
                    Incarnation = incarnation,
                    Epoch = epoch,
                    Endpoints = endpoints,
                    Rack = rack,
                    IsFenced = flags.HasFlag(Flags.Fenced),
                    IsDraining = flags.HasFlag(Flags.Draining),
                    IsStopping = flags.HasFlag(Flags.Stopping),
                    LostReplicas = lost,
                }
            );
        }

        return from.IsBroken ? null : brokers;
    }

    public static void WriteEndpoint(this IBufferWriter<byte> to, Endpoint endpoint)
    {
        to.WriteName(endpoint.Host);
        to.WriteInt32(endpoint.Port);
    }

    public static Endpoint ReadEndpoint(this ref FieldReader from) => new(from.ReadName(Endpoint.MaxHostLength), from.ReadInt32());

    private static void WriteLostReplicas(this IBufferWriter<byte> to, ImmutableArray<LostReplica> replicas)
    {
        to.WriteInt32(replicas.Length);
        foreach (LostReplica lost in replicas)
        {
            to.WriteTopicId(lost.Partition.Topic);
            to.WriteInt32(lost.Partition.Partition.Value);
            to.WriteGuid(lost.Disk);
            to.WriteInt32(lost.Epoch.Value);
        }
    }

    private static ImmutableArray<LostReplica> ReadLostReplicas(this ref FieldReader from)
    {
        LostReplica[] lost = new LostReplica[from.ReadCount(LostReplicaBytes, int.MaxValue)];
        for (int i = 0; i < lost.Length; i++)
        {
            lost[i] = new(
                new(from.ReadTopicId(), new PartitionIndex(from.ReadInt32())),
                from.ReadGuid(),
                new LeaderEpoch(from.ReadInt32())
            );
            if (i > 0 && lost[i - 1].Partition.CompareTo(lost[i].Partition) >= 0)
            {
                from.Break();
            }
        }

        return [.. lost];
    }
}
