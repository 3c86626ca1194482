using System.Globalization;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>The query parameters of a partition read.</summary>
internal sealed record MessagesQuery
{
    public const int DefaultLimit = 100;
    public const int MaxLimit = 10_000;
    public const int DefaultBytes = 1 << 20;
    public const int MostBytes = 16 << 20;
    public const int MaxWaitMillis = 30_000;

    private static readonly string[] Known =
    [
        "offset",
        "fromTime",
        "limit",
        "maxBytes",
        "waitMs",
        "lastEpoch",
        "topicId",
        "isolation",
        "valueLimit",
    ];

    /// <summary>The start offset. If <see cref="FromTime"/> is also null, reading starts at the log start.</summary>
    public Offset? From { get; private init; }

    public bool FromEnd { get; private init; }

    /// <summary>The epoch of the record before <see cref="From"/>, from the previous response; null skips the check.</summary>
    public LeaderEpoch? LastEpoch { get; private init; }

    /// <summary>The ID of the topic that <see cref="From"/> refers to; null skips the check.</summary>
    public TopicId? Topic { get; private init; }

    public UnixMillis? FromTime { get; private init; }

    public int Limit { get; private init; } = DefaultLimit;

    public int MaxBytes { get; init; } = DefaultBytes;

    /// <summary>The maximum bytes returned per value; null for no limit.</summary>
    public int? ValueLimit { get; private init; }

    public TimeSpan Wait { get; private init; }

    public bool MayReadUncommitted { get; private init; }

    public static Result<MessagesQuery> Read(IQueryCollection parameters)
    {
        QueryReader query = new(parameters, Known);
        if (query.Has("offset") && query.Has("fromTime"))
        {
            return new Error(ErrorCode.InvalidArgument, "offset and fromTime are mutually exclusive");
        }

        string? offset = query.Keyword("offset");
        Offset? from = null;
        if (offset is not (null or "earliest" or "latest"))
        {
            if (long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long value))
            {
                from = new Offset(value);
            }
            else
            {
                query.Refuse("offset", "an integer of 0 or more, earliest or latest");
            }
        }

        if (query.Has("lastEpoch") && from is null)
        {
            query.Refuse("lastEpoch", "a value together with the offset that it belongs to");
        }

        TopicId topic = default;
        if (query.Has("topicId") && (from is null || !TopicId.TryParse(query.Text("topicId"), out topic)))
        {
            query.Refuse("topicId", "the topicId from an earlier response, together with the offset that it belongs to");
        }

        string? isolation = query.Keyword("isolation");
        if (isolation is not (null or "committed" or "uncommitted"))
        {
            query.Refuse("isolation", "committed or uncommitted");
        }

        MessagesQuery read = new()
        {
            From = from,
            FromEnd = offset == "latest",
            LastEpoch = query.Has("lastEpoch") ? new LeaderEpoch(query.Number("lastEpoch", 0, 0, int.MaxValue)) : null,
            Topic = query.Has("topicId") ? topic : null,
            FromTime = query.Time("fromTime"),
            Limit = query.Number("limit", DefaultLimit, 1, MaxLimit),
            MaxBytes = query.Number("maxBytes", DefaultBytes, 1, MostBytes),
            ValueLimit = query.Has("valueLimit") ? query.Number("valueLimit", 0, 0, MostBytes) : null,
            Wait = TimeSpan.FromMilliseconds(query.Number("waitMs", 0, 0, MaxWaitMillis)),
            MayReadUncommitted = isolation == "uncommitted",
        };
        return query.Error is { } error ? error : read;
    }
}
