using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace GoQueue.Sqs.Wire;

/// <summary>Writes a response of the JSON protocol.</summary>
internal sealed class JsonResponseWriter : ResponseWriter
{
    /// <summary>Uses minimal escaping, because responses are never embedded in HTML.</summary>
    public static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Utf8JsonWriter json;

    public JsonResponseWriter(IBufferWriter<byte> to)
    {
        json = new Utf8JsonWriter(to, Options);
        json.WriteStartObject();
    }

    public static void WriteError(IBufferWriter<byte> to, SqsErrorCode code, string message)
    {
        using JsonResponseWriter error = new(to);
        error.Write("__type", $"com.amazonaws.sqs#{code.Type}");
        error.Write("message", message);
        error.Complete(string.Empty);
    }

    public override void Write(string name, ReadOnlySpan<byte> utf8) => json.WriteString(name, utf8);

    public override void WriteNumber(string name, long number) => json.WriteNumber(name, number);

    public override void WriteBoolean(string name, bool value) => json.WriteBoolean(name, value);

    public override void BeginList(string name, string itemName) => json.WriteStartArray(name);

    public override void WriteItem(string text) => json.WriteStringValue(text);

    public override void BeginItem() => json.WriteStartObject();

    public override void EndItem() => json.WriteEndObject();

    public override void EndList() => json.WriteEndArray();

    public override void BeginMap(string name, string itemName) => json.WriteStartObject(name);

    public override void BeginEntry(string key) => json.WriteStartObject(key);

    public override void EndEntry() => json.WriteEndObject();

    public override void EndMap() => json.WriteEndObject();

    public override void Complete(string requestId)
    {
        json.WriteEndObject();
        json.Flush();
    }

    public override void Dispose()
    {
        json.Dispose();
        base.Dispose();
    }

    protected override void WriteEntry(string keyName, string key, string value) => json.WriteString(key, value);
}
