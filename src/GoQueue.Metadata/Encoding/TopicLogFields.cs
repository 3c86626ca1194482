using System.Buffers;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes the optional last section of the topic settings: compaction, timestamp limits and Kafka hints.</summary>
internal static class TopicLogFields
{
    /// <summary>Whether a field differs from its default. Otherwise, the section is not written.</summary>
    public static bool AreSet(TopicSettings settings) =>
        settings.DeleteRetentionMillis != TopicSettings.Default.DeleteRetentionMillis
        || settings.MinCompactionLagMillis != TopicSettings.Default.MinCompactionLagMillis
        || settings.MaxCompactionLagMillis != TopicSettings.Default.MaxCompactionLagMillis
        || settings.TimestampBeforeMaxMillis != TopicSettings.Default.TimestampBeforeMaxMillis
        || settings.TimestampAfterMaxMillis != TopicSettings.Default.TimestampAfterMaxMillis
        || settings.MinCleanableDirtyRatio != TopicSettings.Default.MinCleanableDirtyRatio
        || settings.KafkaHints != TopicSettings.Default.KafkaHints;

    public static void Write(IBufferWriter<byte> to, TopicSettings settings)
    {
        to.WriteInt64(settings.DeleteRetentionMillis);
        to.WriteInt64(settings.MinCompactionLagMillis);
        to.WriteInt64(settings.MaxCompactionLagMillis);
        to.WriteInt64(settings.TimestampBeforeMaxMillis);
        to.WriteInt64(settings.TimestampAfterMaxMillis);
        to.WriteInt64(BitConverter.DoubleToInt64Bits(settings.MinCleanableDirtyRatio));
        to.WriteText(settings.KafkaHints.ToString());
    }

    public static TopicSettings Read(ref FieldReader from, TopicSettings settings)
    {
        settings = settings with
        {
            DeleteRetentionMillis = from.ReadInt64(),
            MinCompactionLagMillis = from.ReadInt64(),
            MaxCompactionLagMillis = from.ReadInt64(),
            TimestampBeforeMaxMillis = from.ReadInt64(),
            TimestampAfterMaxMillis = from.ReadInt64(),
            MinCleanableDirtyRatio = BitConverter.Int64BitsToDouble(from.ReadInt64()),
        };
        string text = from.ReadText(KafkaHints.MaxLength);
        bool isCanonical = KafkaHints.TryParse(text, out KafkaHints hints) && hints.ToString() == text;
        settings = settings with { KafkaHints = hints };
        if (!isCanonical || !AreSet(settings))
        {
            from.Break();
        }

        return settings;
    }
}
