using System.Globalization;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// How a request publishes: <c>?acks=none|leader|all</c>, and <c>?producer=ID&amp;number=N</c> to be recognised when it is repeated. The number becomes the producer's epoch, and
/// sequences begin at 0 in each: so numbers only need to rise, whatever partitions the messages of one request go to.
/// </summary>
internal readonly record struct PublishQuery(Acks Acks, ProducerIdentity? Producer)
{
    /// <summary>Of the header; see <see cref="Rest.IdempotencyKey"/>.</summary>
    public string? IdempotencyKey { get; init; }

    private static readonly string[] Known = ["acks", "producer", "number"];

    /// <summary>Where messages without a key go: a repeat must go where the first try went. Null: wherever.</summary>
    public int? KeylessOf(TopicImage topic) => Producer is { } producer ? topic.PartitionOf(producer.Epoch).Value : null;

    public static bool TryRead(HttpRequest request, out PublishQuery publish, out Error error)
    {
        publish = new PublishQuery(Acks.All, null);
        if (!Rest.IdempotencyKey.Read(request).TryGet(out string? key, out error))
        {
            return false;
        }

        publish = publish with { IdempotencyKey = key };
        if (!request.QueryString.HasValue)
        {
            return true;
        }

        QueryReader query = new(request.Query, Known);
        if (!AcksNames.TryParse(query.Keyword("acks"), out Acks acks))
        {
            query.Refuse("acks", "none, leader or all");
        }

        long id = -1;
        if (query.Text("producer") is { } text && (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id) || !query.Has("number")))
        {
            query.Refuse("producer", "the value from POST /v1/producers, together with number");
        }

        int number = query.Number("number", 0, 0, short.MaxValue);
        if (query.Has("number") && !query.Has("producer"))
        {
            query.Refuse("number", "a value together with producer");
        }

        publish = publish with { Acks = acks, Producer = id < 0 ? null : new ProducerIdentity(new ProducerId(id), (short)number) };
        error = query.Error ?? default;
        return query.Error is null;
    }
}
