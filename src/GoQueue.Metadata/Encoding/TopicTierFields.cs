using System.Buffers;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes the optional tiering section of the topic settings.</summary>
internal static class TopicTierFields
{
    /// <summary>Set in the subject strategy byte if the section is present.</summary>
    public const int Flag = 0x40;

    /// <summary>Whether a field differs from its default. Otherwise, the section is not written.</summary>
    public static bool AreSet(TopicSettings settings) =>
        settings.Tiered
        || settings.LocalRetentionMillis != TopicSettings.Default.LocalRetentionMillis
        || settings.LocalRetentionBytes != TopicSettings.Default.LocalRetentionBytes;

    public static void Write(IBufferWriter<byte> to, TopicSettings settings)
    {
        to.WriteBoolean(settings.Tiered);
        to.WriteInt64(settings.LocalRetentionMillis);
        to.WriteInt64(settings.LocalRetentionBytes);
    }

    public static TopicSettings Read(ref FieldReader from, TopicSettings settings)
    {
        settings = settings with
        {
            Tiered = from.ReadBoolean(),
            LocalRetentionMillis = from.ReadInt64(),
            LocalRetentionBytes = from.ReadInt64(),
        };
        if (!AreSet(settings))
        {
            from.Break();
        }

        return settings;
    }
}
