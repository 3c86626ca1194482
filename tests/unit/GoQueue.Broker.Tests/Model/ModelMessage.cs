using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Tests.Model;

/// <summary>A message of the model test. Its number is unique and is stored in a header, so that tombstones have one too.</summary>
internal sealed record ModelMessage(int Number, string? Key)
{
    public PriorityLane Lane { get; init; }

    public bool IsTombstone { get; init; }

    public bool MatchesSchema { get; init; } = true;

    public string? Id { get; init; }

    public string? ScheduleKey { get; init; }

    public int? MaxAttempts { get; init; }

    /// <summary>The first tick at which the message has expired.</summary>
    public int? ExpiresAt { get; init; }

    public byte[] RoutingKey => Encoding.UTF8.GetBytes(Key ?? ScheduleKey ?? Id ?? Value);

    public string Value =>
        IsTombstone ? string.Empty
        : MatchesSchema ? $$"""{"n":{{Number}}}"""
        : $"text {Number}";

    public static int NumberOf(in Core.Records.Record record)
    {
        Assert.True(record.Headers.TryGetLast("number"u8, out RecordHeaderView header));
        return int.Parse(header.Value, CultureInfo.InvariantCulture);
    }

    public void AppendTo(RecordBatchBuilder batch, UnixMillis now, long? ttlMillis)
    {
        (string Name, object? Value)[] headers =
        [
            ("number", Number),
            ("schema-id", 1),
            (DelayHeaders.ScheduleKey, ScheduleKey),
            (RecordTtl.HeaderName, ttlMillis),
            (AttemptLimit.HeaderName, MaxAttempts),
        ];
        batch.TryAppend(
            now,
            RoutingKey,
            Key is null,
            Encoding.UTF8.GetBytes(Value),
            IsTombstone,
            [
                .. headers
                    .Where(static header => header.Value is not null)
                    .Select(static header => RecordHeader.OfText(header.Name, $"{header.Value}")),
            ],
            int.MaxValue,
            Encoding.UTF8.GetBytes(Id ?? string.Empty)
        );
    }
}
