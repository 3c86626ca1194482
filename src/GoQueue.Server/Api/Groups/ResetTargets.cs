using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Text;

namespace GoQueue.Server.Api.Groups;

/// <summary>Parses the target of an offset reset: <c>to</c> or <c>time</c>.</summary>
internal static class ResetTargets
{
    public static Result<ResetTarget> Read(ResetOffsetsBody body) =>
        (body.To?.Trim().ToLowerInvariant(), body.Time) switch
        {
            ("earliest", null) => new ResetTarget.Earliest(),
            ("latest", null) => new ResetTarget.Latest(),
            ({ } to, null) when long.TryParse(to, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) =>
                new ResetTarget.ToOffset(new Offset(offset)),
            (null, { } time) => TimeParser.Parse(time, out UnixMillis instant) is { } problem
                ? (Result<ResetTarget>)new Error(ErrorCode.InvalidArgument, $"time {problem}")
                : new ResetTarget.ToTime(instant),
            _ => new Error(
                ErrorCode.InvalidArgument,
                "specify either to (earliest, latest or an offset) or time (milliseconds since 1970-01-01T00:00:00Z, or an instant such as "
                    + "2026-01-31T12:00:00Z)"
            ),
        };
}
