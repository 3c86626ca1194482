using System.Net;
using System.Text;
using System.Text.Json;

namespace GoQueue.Server.Runtime;

/// <summary>The listeners' bound addresses. The peer port opens together with the broker.</summary>
internal sealed record ServerAddresses(IPEndPoint Http, IPEndPoint Grpc, IPEndPoint Metrics, IPEndPoint? Peer)
{
    /// <summary>The Kafka address; null if that listener is disabled.</summary>
    public IPEndPoint? Kafka { get; init; }

    /// <summary>The external Kafka address; null if that listener is disabled.</summary>
    public IPEndPoint? KafkaExternal { get; init; }

    /// <summary>The SQS address; null if that listener is disabled.</summary>
    public IPEndPoint? Sqs { get; init; }

    /// <summary>The address of the dedicated console listener, or null.</summary>
    public IPEndPoint? Console { get; init; }

    /// <summary>Parses a listener address that Kestrel reports, such as <c>http://[::1]:80</c>.</summary>
    public static IPEndPoint Parse(string address)
    {
        Uri uri = new(address);
        return new IPEndPoint(IPAddress.Parse(uri.Host), uri.Port); // not its Authority, which leaves out port 80
    }

    /// <summary>Formats the ready line, which reports the bound addresses to the parent process.</summary>
    public string ToReadyLine()
    {
        using MemoryStream line = new();
        using (Utf8JsonWriter json = new(line))
        {
            json.WriteStartObject();
            json.WriteString("event"u8, "ready"u8);
            json.WriteString("http"u8, Http.ToString());
            json.WriteString("grpc"u8, Grpc.ToString());
            if (Kafka is not null)
            {
                json.WriteString("kafka"u8, Kafka.ToString());
            }

            if (KafkaExternal is not null)
            {
                json.WriteString("kafkaExternal"u8, KafkaExternal.ToString());
            }

            if (Sqs is not null)
            {
                json.WriteString("sqs"u8, Sqs.ToString());
            }

            json.WriteString("metrics"u8, Metrics.ToString());
            json.WriteString("peer"u8, Peer?.ToString());
            if (Console is not null)
            {
                json.WriteString("console"u8, Console.ToString());
            }

            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(line.GetBuffer(), 0, (int)line.Length);
    }
}
