using System.Buffers;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>Encodes a schedule's recurrence rule for state records and peer requests (docs/internals/formats/state-records.md).</summary>
internal static class ScheduleRules
{
    private const int MaxText = 1000;
    private const byte CrontabMarker = 1;

    /// <summary>Returns true if nodes at format level 1 would run the expression at other times.</summary>
    public static bool UsesCrontabDays(ScheduleRule rule) => !rule.IsLegacyCron && CronSyntax.DiffersFromLegacy(rule.Cron);

    public static byte[] Write(ScheduleRule rule)
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteInt64(rule.EveryMillis);
        to.WriteInt64(rule.StartAt.Value);
        to.WriteName(rule.Cron);
        to.WriteName(rule.TimeZone);
        if (UsesCrontabDays(rule))
        {
            to.WriteByte(CrontabMarker);
        }

        return to.WrittenSpan.ToArray();
    }

    /// <summary>Parses a rule. Malformed bytes yield an empty rule, which fails validation.</summary>
    public static ScheduleRule Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        ScheduleRule rule = new()
        {
            EveryMillis = from.ReadNumber(),
            StartAt = new UnixMillis(from.ReadInt64()),
            Cron = from.ReadName(MaxText),
            TimeZone = from.ReadName(MaxText),
        };
        if (from.IsAtEnd)
        {
            rule = rule with { IsLegacyCron = CronSyntax.DiffersFromLegacy(rule.Cron) };
        }
        else if (from.ReadByte() != CrontabMarker)
        {
            return new ScheduleRule();
        }

        return from.IsAtEnd && rule.StartAt >= UnixMillis.None ? rule : new ScheduleRule();
    }
}
