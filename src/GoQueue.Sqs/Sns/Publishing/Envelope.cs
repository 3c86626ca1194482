using System.Buffers;
using System.Globalization;
using System.Text;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>The JSON document that a subscription without raw delivery receives. Its copies differ only in the subscription id.</summary>
internal sealed class Envelope
{
    /// <summary>Parsers require a signature, and a certificate at an address of AWS. Neither is real, so a verification fails.</summary>
    private const string Signature = "dW5zaWduZWQ=";

    private const string CertificateUrl =
        "https://sns.us-east-1.amazonaws.com/SimpleNotificationService-00000000000000000000000000000000.pem";

    /// <summary>The document up to the subscription id, which ends its last field.</summary>
    private readonly ReadOnlyMemory<byte> head;

    public Envelope(Notification message)
    {
        ArrayBufferWriter<byte> bytes = new(message.Size + 1024);
        using (JsonResponseWriter json = new(bytes))
        {
            json.Write("Type", nameof(Notification));
            message.WriteResult(json);
            json.Write("TopicArn", message.TopicArn);
            json.Write("Subject", message.Subject);
            json.Write("Message", message.Body);
            DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(message.Time.Value);
            json.Write("Timestamp", time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
            WriteAttributes(json, message.Attributes);
            json.Write("SignatureVersion", message.SignatureVersion);
            json.Write(nameof(Signature), Signature);
            json.Write("SigningCertURL", CertificateUrl);
            json.Write("UnsubscribeURL", $"{message.Endpoint}/?Action=Unsubscribe&SubscriptionArn={message.TopicArn}:");
            json.Complete(string.Empty);
        }

        head = bytes.WrittenMemory[..^End.Length];
    }

    private static ReadOnlySpan<byte> End => "\"}"u8;

    public byte[] For(SnsSubscription subscription) => [.. head.Span, .. Encoding.ASCII.GetBytes(subscription.Id.ToString()), .. End];

    private static void WriteAttributes(JsonResponseWriter json, MessageAttribute[] attributes)
    {
        if (attributes.Length == 0)
        {
            return;
        }

        json.BeginMap("MessageAttributes", string.Empty);
        foreach (MessageAttribute attribute in attributes)
        {
            json.BeginEntry(attribute.Name);
            json.Write("Type", attribute.Type);
            json.Write("Value", attribute.IsBinary ? Encoding.ASCII.GetBytes(Convert.ToBase64String(attribute.Value)) : attribute.Value);
            json.EndEntry();
        }

        json.EndMap();
    }
}
