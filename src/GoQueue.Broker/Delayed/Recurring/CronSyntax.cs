using Cronos;
using GoQueue.Core;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>
/// Parses cron expressions as crontab does. Legacy expressions, which include all that were stored at format level 1, differ in two
/// ways: a day must match both the day of month and the weekday, and <c>?</c> is accepted as <c>*</c> in every field.
/// </summary>
internal static class CronSyntax
{
    private const int MaxLength = 1000;
    private const string Format =
        "expected five fields (minute hour day month weekday), or six with seconds first, " + "for example '0 9 * * MON-FRI'";

    private static readonly Index Day = ^3;
    private static readonly Index Weekday = ^1;

    /// <summary>Separates the fields with single spaces.</summary>
    public static string Normalize(string text) => string.Join(' ', Fields(text));

    /// <summary>Returns true if the result of <see cref="Parse"/> depends on whether the expression is a legacy one.</summary>
    public static bool DiffersFromLegacy(string text) =>
        Fields(text) is { Length: 5 or 6 } fields && (RestrictsBothDays(fields) || FindOtherDialect(fields) is not null);

    /// <summary>Returns one or two expressions; the schedule runs whenever any of them matches. Codes: InvalidArgument.</summary>
    public static Result<CronExpression[]> Parse(string text, bool isLegacy)
    {
        if (text.Length > MaxLength || text.Any(static c => c is > '~' or < ' ' and not '\t'))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the cron expression must consist of at most {MaxLength} printable ASCII characters"
            );
        }

        string[] fields = Fields(text);
        bool isMacro = text.TrimStart().StartsWith('@');
        if (text.Contains('(', StringComparison.Ordinal))
        {
            return Invalid(text, $"uses the AWS syntax cron(...) or rate(...); {Format}");
        }

        if (!isMacro && fields.Length is not (5 or 6))
        {
            return Invalid(text, $"has {fields.Length} fields; {Format}. A Quartz year field or a command is not supported");
        }

        if (!isMacro && !isLegacy && FindOtherDialect(fields) is { } problem)
        {
            return Invalid(text, problem);
        }

        try
        {
            CronExpression[] alternatives =
                !isMacro && !isLegacy && RestrictsBothDays(fields)
                    ? [Compile(WithWildcard(fields, Day)), Compile(WithWildcard(fields, Weekday))]
                    : [Compile(fields)];
            return alternatives;
        }
        catch (Exception invalid) when (invalid is CronFormatException or MissingSeedException)
        {
            return Invalid(text, $"is invalid: {invalid.Message.Trim().TrimEnd('.')}; {Format}");
        }
    }

    /// <summary>As in crontab, a field that starts with an asterisk, such as <c>*/2</c>, does not count as restricted.</summary>
    private static bool RestrictsBothDays(string[] fields) => fields[Day][0] is not ('*' or '?') && fields[Weekday][0] is not ('*' or '?');

    /// <summary>AWS and Quartz require a question mark in one of their two day fields, which identifies their expressions.</summary>
    private static string? FindOtherDialect(string[] fields)
    {
        if (fields[..Day].Append(fields[^2]).Any(static field => field[0] == '?'))
        {
            return "has ? outside the day and weekday fields, like an AWS expression that ends with a year; "
                + $"remove the year and write weekdays as names; {Format}";
        }

        bool hasWeekdayNumber = fields[Weekday].Split(',', '-').Any(static part => part is [>= '0' and <= '9', ..]);
        return fields[Day] == "?" && hasWeekdayNumber
            ? "has an ambiguous weekday: 1 is Sunday in Quartz and AWS, but Monday in crontab; use names such as MON-FRI"
            : null;
    }

    private static string[] WithWildcard(string[] fields, Index field)
    {
        string[] copy = [.. fields];
        copy[field] = "*";
        return copy;
    }

    private static CronExpression Compile(string[] fields) =>
        CronExpression.Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);

    private static string[] Fields(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static Error Invalid(string text, string problem) => new(ErrorCode.InvalidArgument, $"the cron expression '{text}' {problem}");
}
