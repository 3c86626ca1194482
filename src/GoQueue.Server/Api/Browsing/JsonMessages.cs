using System.Buffers;
using System.Text.Json;
using GoQueue.Core.Records;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Serializes messages as JSON objects with truncated values.</summary>
internal sealed class JsonMessages : IDisposable
{
    private readonly Lock writing = new();
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly Utf8JsonWriter json;
    private readonly MessageFields fields;

    public JsonMessages(int valueLimit)
    {
        json = new Utf8JsonWriter(buffer, JsonReply.WriterOptions);
        fields = new MessageFields(json) { ValueLimit = valueLimit };
    }

    /// <summary>Serializes one record. Thread-safe.</summary>
    public byte[] Write(int partition, in Record record, PriorityLane lane)
    {
        lock (writing)
        {
            buffer.ResetWrittenCount();
            json.Reset(buffer);
            json.WriteStartObject();
            fields.Write(partition, record, lane);
            json.WriteEndObject();
            json.Flush();
            return buffer.WrittenSpan.ToArray();
        }
    }

    public void Dispose() => json.Dispose();
}
