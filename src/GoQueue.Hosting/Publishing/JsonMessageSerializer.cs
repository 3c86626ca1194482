using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace GoQueue.Hosting;

/// <summary>The default serializer. It uses reflection unless the options have a type resolver.</summary>
internal sealed class JsonMessageSerializer : IMessageSerializer
{
    public JsonMessageSerializer(JsonSerializerOptions options)
    {
        Options = options;
        if (JsonSerializer.IsReflectionEnabledByDefault)
        {
            options.MakeReadOnly(populateMissingResolver: true);
        }
    }

    public JsonSerializerOptions Options { get; }

    public string ContentType => "application/json";

    public byte[] Serialize(object message) => JsonSerializer.SerializeToUtf8Bytes(message, Options.GetTypeInfo(message.GetType()));

    public object? Deserialize(ReadOnlySpan<byte> payload, Type type)
    {
        ReadOnlySpan<byte> byteOrderMark = Encoding.UTF8.Preamble;
        ReadOnlySpan<byte> json = payload.StartsWith(byteOrderMark) ? payload[byteOrderMark.Length..] : payload;
        JsonTypeInfo info = Options.GetTypeInfo(type);
        return JsonSerializer.Deserialize(SnakeCaseNames.Translate(json, info), info);
    }

    /// <summary>Throws if the source-generated metadata lacks a type, which would otherwise dead-letter every message.</summary>
    public void EnsureSupported(Type type) => _ = Options.GetTypeInfo(type);
}
