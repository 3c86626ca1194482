using System.Globalization;
using Google.Protobuf.Reflection;
using GoQueue.Contracts.Json;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Maps topics and their settings to and from protobuf messages.</summary>
internal static class TopicMapping
{
    /// <summary>The protobuf value for each name of an enumerated setting.</summary>
    private static readonly Dictionary<(TopicSetting Setting, string Name), object> EnumValues = new(
        from setting in TopicSetting.All
        where setting.Field.FieldType == FieldType.Enum
        from value in setting.Field.EnumType.Values
        select KeyValuePair.Create((setting, MessageJson.NameOf(value)), Enum.ToObject(setting.Field.EnumType.ClrType, value.Number))
    );

    public static V1.Topic ToWire(TopicImage topic)
    {
        V1.Topic wire = new()
        {
            Name = topic.Name,
            Id = topic.Id.ToString(),
            Settings = ToWire(topic.Settings),
            Version = topic.Version,
            CreatedMs = topic.Created.Value,
        };
        foreach (PartitionImage partition in topic.Partitions)
        {
            wire.Partitions.Add(ToWire(partition));
        }

        return wire;
    }

    public static V1.Partition ToWire(PartitionImage partition)
    {
        V1.Partition wire = new()
        {
            Index = partition.Index.Value,
            FirstHash = partition.Keys.First,
            LastHash = partition.Keys.Last,
            Leader = partition.Leader?.Value ?? string.Empty,
            LeaderEpoch = partition.LeaderEpoch.Value,
            PartitionEpoch = partition.PartitionEpoch.Value,
            LastKnownLeader = partition.LastKnownLeader?.Value ?? string.Empty,
        };
        Add(wire.Replicas, partition.Replicas);
        Add(wire.InSync, partition.InSync);
        Add(wire.EligibleLeaders, partition.EligibleLeaders);
        Add(wire.Adding, partition.Adding);
        Add(wire.Removing, partition.Removing);
        if (partition.Origin is { } origin)
        {
            wire.Parent = origin.Parent.Value;
            if (!origin.End.IsNone)
            {
                wire.ParentEnd = origin.End.Value;
            }
        }

        return wire;

        static void Add(ICollection<string> to, NodeList nodes)
        {
            foreach (NodeId node in nodes)
            {
                to.Add(node.Value);
            }
        }
    }

    /// <summary>Codes: InvalidConfiguration for an undefined enum value.</summary>
    public static Result<TopicSettingsPatch> ToPatch(V1.TopicSettings? settings)
    {
        if (settings is null)
        {
            return TopicSettingsPatch.Nothing;
        }

        TopicSettingsPatch patch = new();
        foreach (TopicSetting setting in TopicSetting.All)
        {
            FieldDescriptor field = setting.Field;
            object value = field.Accessor.GetValue(settings);
            if (field.FieldType == FieldType.Enum)
            {
                int number = Convert.ToInt32(value, CultureInfo.InvariantCulture);
                if (field.EnumType.FindValueByNumber(number) is not { } known)
                {
                    return new Error(ErrorCode.InvalidConfiguration, $"{field.Name} {number}: use {Choices(field.EnumType)}");
                }

                value = number == 0 ? string.Empty : MessageJson.NameOf(known);
            }

            bool isSet = field.HasPresence ? field.Accessor.HasValue(settings) : value is not "";
            if (isSet && !setting.TrySet(patch, value))
            {
                return new Error(ErrorCode.InvalidConfiguration, $"{field.Name} '{value}': {setting.Text?.Expected}");
            }
        }

        return patch;
    }

    public static V1.TopicSettings ToWire(TopicSettings settings)
    {
        V1.TopicSettings wire = new();
        foreach (TopicSetting setting in TopicSetting.All)
        {
            object value = setting.Get(settings);
            setting.Field.Accessor.SetValue(wire, setting.Field.FieldType == FieldType.Enum ? EnumValues[(setting, (string)value)] : value);
        }

        return wire;
    }

    /// <summary>Lists the values of an enum, such as <c>OFF (1), WARN (2) or ENFORCE (3)</c>.</summary>
    private static string Choices(EnumDescriptor type)
    {
        string[] names = [.. type.Values.Skip(1).Select(static one => $"{MessageJson.NameOf(one).ToUpperInvariant()} ({one.Number})")];
        return $"{string.Join(", ", names[..^1])} or {names[^1]}";
    }
}
