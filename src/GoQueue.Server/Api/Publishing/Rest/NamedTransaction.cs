using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Parses the extra fields of a transactional publish: the transaction and the topic.</summary>
internal sealed class NamedTransaction
{
    private string? transactionalId;
    private long? producerId;
    private int? epoch;
    private string? topic;

    /// <exception cref="RequestRejectedException">A required field is missing.</exception>
    public (TransactionReference Transaction, string Topic) Named =>
        transactionalId is { } id && producerId is { } producer && epoch is { } known && topic is { } name
            ? (
                new TransactionReference(id, new ProducerIdentity(new ProducerId(producer), (short)Math.Clamp(known, -1, short.MaxValue))),
                name
            )
            : throw RequestRejectedException.Malformed(
                "the body requires topic, and the transactionalId, producerId and epoch that begin returned"
            );

    /// <summary>Reads the current property if it is one of these fields, and leaves the reader on its value.</summary>
    public bool TryRead(ref Utf8JsonReader reader)
    {
        if (reader.ValueTextEquals("transactionalId"u8))
        {
            transactionalId = Text(ref reader, "transactionalId", transactionalId is not null);
        }
        else if (reader.ValueTextEquals("topic"u8))
        {
            topic = Text(ref reader, "topic", topic is not null);
        }
        else if (reader.ValueTextEquals("producerId"u8))
        {
            producerId = Number(ref reader, "producerId", producerId is not null);
        }
        else if (reader.ValueTextEquals("epoch"u8))
        {
            epoch = (int)Math.Clamp(Number(ref reader, "epoch", epoch is not null), -1, short.MaxValue);
        }
        else
        {
            return false;
        }

        return true;
    }

    private static string Text(ref Utf8JsonReader reader, string name, bool isThere)
    {
        Next(ref reader, name, isThere, JsonTokenType.String);
        StrictJson.CheckEscapes(ref reader);
        return reader.GetString()!;
    }

    private static long Number(ref Utf8JsonReader reader, string name, bool isThere)
    {
        Next(ref reader, name, isThere, JsonTokenType.Number);
        return reader.TryGetInt64(out long value) ? value : throw RequestRejectedException.Malformed($"{name} is not an integer");
    }

    private static void Next(ref Utf8JsonReader reader, string name, bool isThere, JsonTokenType type)
    {
        if (isThere)
        {
            throw RequestRejectedException.Malformed($"the message has {name} twice");
        }

        reader.Read();
        StrictJson.Expect(ref reader, type, name);
    }
}
