using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Server.Tests.Kafka;

namespace GoQueue.Server.Tests.Access;

/// <summary>The client side of SASL on a Kafka connection.</summary>
internal static class KafkaSasl
{
    public static async Task<KafkaWire> ConnectKafkaAsync(this SecureNode node, string mechanism, string credential)
    {
        KafkaWire client = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
        Assert.Equal(KafkaError.None, (await client.AuthenticateAsync(mechanism, credential))?.Error);
        return client;
    }

    /// <summary>Returns the last response, or null if the node closes the connection. SCRAM authenticates as the user ada.</summary>
    public static async Task<SaslAuthenticateResponse?> AuthenticateAsync(this KafkaWire client, string mechanism, string credential)
    {
        byte[]? handshake = await client.AskAsync((short)ApiKey.SaslHandshake, 1, body => KafkaWire.Text(body, mechanism));
        Assert.Equal(0, BinaryPrimitives.ReadInt16BigEndian(handshake));
        if (mechanism != "SCRAM-SHA-256")
        {
            return await client.SendSaslAsync(
                mechanism == "PLAIN" ? $"\0ada\0{credential}" : $"n,,\u0001auth=Bearer {credential}\u0001\u0001"
            );
        }

        const string First = "n=ada,r=nonce";
        SaslAuthenticateResponse challenge = (await client.SendSaslAsync($"n,,{First}"))!.Value;
        Assert.Equal(0, challenge.LifetimeMillis);
        string server = Encoding.UTF8.GetString(challenge.Token);
        return await client.SendSaslAsync(
            ScramTests.Prove(HashAlgorithmName.SHA256, First, server, credential, isOldLibrdkafka: false).Final
        );
    }

    public static async Task<SaslAuthenticateResponse?> SendSaslAsync(this KafkaWire client, string message) =>
        await client.TryAskAsync(ApiKey.SaslAuthenticate, 2, new SaslAuthenticateRequest { Token = Encoding.UTF8.GetBytes(message) })
            is { } bytes
            ? KafkaWire.Read<SaslAuthenticateResponse>(bytes, 2)
            : null;

    /// <summary>Whether the node responds to a Metadata request instead of closing the connection.</summary>
    public static async Task<bool> IsServedAsync(this KafkaWire client) =>
        await client.AskAsync((short)ApiKey.Metadata, 1, static body => KafkaWire.Int32(body, -1)) is not null;
}
