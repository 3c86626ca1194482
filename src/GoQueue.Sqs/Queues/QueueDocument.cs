using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>What <see cref="QueueSettings.Document"/> stores: everything about a queue that has no topic or group setting.</summary>
/// <param name="Attributes">The attributes that were set, in their normalized form.</param>
/// <param name="OwnsTopic">Whether CreateQueue created the topic. Only then does DeleteQueue delete it.</param>
/// <param name="Purges">Part of every deduplication id, so that a purge makes the earlier ids void.</param>
/// <param name="ModifiedMs">When the attributes were last set.</param>
internal sealed record QueueDocument(
    ImmutableDictionary<string, string> Attributes,
    ImmutableDictionary<string, string> Tags,
    bool OwnsTopic,
    int Purges,
    long ModifiedMs
)
{
    public static readonly QueueDocument Empty = new([], [], OwnsTopic: false, 0, 0);

    private static readonly ConditionalWeakTable<QueueSettings, QueueDocument> Parsed = [];

    /// <summary>See <see cref="QueueSettings.RoutesByKey"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RoutesByKey { get; init; }

    public static QueueDocument Of(QueueSettings settings) =>
        Parsed.GetValue(settings, static one => JsonSerializer.Deserialize(one.Document, QueueJson.Default.QueueDocument)!);

    public string ToJson()
    {
        ArrayBufferWriter<byte> bytes = new();
        using (Utf8JsonWriter json = new(bytes, JsonResponseWriter.Options))
        {
            JsonSerializer.Serialize(json, this, QueueJson.Default.QueueDocument);
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }
}

[JsonSerializable(typeof(QueueDocument))]
internal sealed partial class QueueJson : JsonSerializerContext;
