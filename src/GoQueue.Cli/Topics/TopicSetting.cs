using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>An entry of <see cref="TopicSettingTable"/>. There is one factory method for each type of value.</summary>
/// <param name="Key">The name in the REST API, which is also used in <c>--config</c> and in JSON output.</param>
/// <param name="Name">The name of the option without its dashes, which is also used in tables.</param>
internal sealed record TopicSetting(string Key, string Name)
{
    // Far above any useful value, and far below the range of TimeSpan.
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(365_000);

    /// <summary>Applies <c>KEY=VALUE</c>, or throws a usage error that quotes the key as it was typed.</summary>
    public delegate TopicConfiguration Parser(TopicConfiguration settings, string key, string value);

    /// <summary>Applies the value of an option if the command line has one.</summary>
    public delegate TopicConfiguration OptionReader(TopicConfiguration settings, Session session);

    public delegate TopicConfiguration Setter<in T>(TopicConfiguration settings, T value);

    public required Func<(Option Option, OptionReader Read)> CreateOption { get; init; }

    public required Parser Parse { get; init; }

    public required Func<TopicConfiguration, JsonNode?> ToJson { get; init; }

    /// <summary>Formats the value for a table.</summary>
    public required Func<TopicConfiguration, string> Format { get; init; }

    /// <summary>Returns the value of a duration setting, and null for every other type.</summary>
    public Func<TopicConfiguration, TimeSpan?> GetDuration { get; init; } = static _ => null;

    /// <summary>A second key for <c>--config</c>, with its own parser if the unit differs.</summary>
    public (string Key, Parser? Parse)? Alias { get; init; }

    /// <summary><c>topic describe</c> sorts by this value, and then by the position in the table.</summary>
    public int DescribeOrder { get; init; }

    public static TopicSetting Duration(
        string key,
        string name,
        string help,
        Func<TopicConfiguration, TimeSpan?> get,
        Setter<TimeSpan?> set,
        bool unlimited = false
    ) =>
        new(key, name)
        {
            CreateOption = () => Bind(OptionOf.Duration("--" + name, help, unlimited), set),
            Parse = (settings, typed, value) => set(settings, ParseMillis(typed, value, unlimited)),
            ToJson = settings => (long?)get(settings)?.TotalMilliseconds, // an infinite TimeSpan is -1 ms
            Format = settings => TopicSettingText.Duration(get(settings)),
            GetDuration = get,
        };

    public static TopicSetting Size(
        string key,
        string name,
        string help,
        Func<TopicConfiguration, long?> get,
        Setter<long?> set,
        bool unlimited = false
    ) =>
        new(key, name)
        {
            CreateOption = () => Bind(OptionOf.Size("--" + name, help, unlimited), set),
            Parse = (settings, typed, value) =>
                unlimited && value is "-1" ? set(settings, -1)
                : ByteSizeText.TryParse(value, out long bytes) ? set(settings, bytes)
                : throw Invalid(typed, value, ByteSizeText.Expected),
            ToJson = settings => get(settings),
            Format = settings => TopicSettingText.Size(get(settings)),
        };

    public static TopicSetting Count(string key, string name, string help, Func<TopicConfiguration, int?> get, Setter<int?> set, int max) =>
        new(key, name)
        {
            CreateOption = () =>
                Bind(OptionOf.Whole("--" + name, [], help, "COUNT", 1, max), (settings, count) => set(settings, (int?)count)),
            Parse = (settings, typed, value) =>
                int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
                    ? set(settings, count)
                    : throw Invalid(typed, value, "a whole number"),
            ToJson = settings => get(settings),
            Format = settings => get(settings)?.ToString(CultureInfo.InvariantCulture) ?? "-",
        };

    public static TopicSetting Ratio(string key, string name, string help, Func<TopicConfiguration, double?> get, Setter<double?> set) =>
        new(key, name)
        {
            CreateOption = () => Bind(OptionOf.Ratio("--" + name, help), set),
            Parse = (settings, typed, value) =>
                RatioText.TryParse(value, out double ratio) ? set(settings, ratio) : throw Invalid(typed, value, RatioText.Expected),
            ToJson = settings => get(settings),
            Format = settings => get(settings)?.ToString(CultureInfo.InvariantCulture) ?? "-",
        };

    public static TopicSetting Flag(string key, string name, string help, Func<TopicConfiguration, bool?> get, Setter<bool?> set) =>
        OneOf(key, name, help, get, set, [true, false], []) with
        {
            ToJson = settings => get(settings),
        };

    /// <summary>A flag whose value may be omitted, which means true.</summary>
    public static TopicSetting Switch(string key, string name, string help, Func<TopicConfiguration, bool?> get, Setter<bool?> set) =>
        Flag(key, name, help, get, set) with
        {
            CreateOption = () =>
            {
                Option<bool> option = OptionOf.Flag("--" + name, help);
                return (option, (settings, session) => session.IsGiven(option) ? set(settings, session.Get(option)) : settings);
            },
        };

    public static TopicSetting Choice<T>(
        string key,
        string name,
        string help,
        Func<TopicConfiguration, T?> get,
        Setter<T?> set,
        params (string Word, T Value)[] synonyms
    )
        where T : struct, Enum => OneOf(key, name, help, get, set, Enum.GetValues<T>(), synonyms);

    /// <summary>A value that the server parses.</summary>
    public static TopicSetting Text(
        string key,
        string name,
        string help,
        Func<TopicConfiguration, string?> get,
        Setter<string?> set,
        string placeholder
    ) =>
        new(key, name)
        {
            CreateOption = () => Bind(OptionOf.Text("--" + name, help, placeholder), set),
            Parse = (settings, _, value) => set(settings, value),
            ToJson = settings => get(settings),
            Format = settings => get(settings) ?? "-",
        };

    public static string? WordOf<T>(T? value)
        where T : struct => value?.ToString() is { } name ? JsonNamingPolicy.KebabCaseLower.ConvertName(name) : null;

    public static TimeSpan ParseHours(string key, string value)
    {
        if (value is "-1")
        {
            return Timeout.InfiniteTimeSpan;
        }

        bool isNumber = double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double hours);
        return isNumber && hours <= MaxDuration.TotalHours
            ? TimeSpan.FromHours(hours)
            : throw Invalid(key, value, "a number of hours or -1 for unlimited");
    }

    private static TopicSetting OneOf<T>(
        string key,
        string name,
        string help,
        Func<TopicConfiguration, T?> get,
        Setter<T?> set,
        T[] values,
        (string Word, T Value)[] synonyms
    )
        where T : struct
    {
        (string Word, T Value)[] choices = [.. values.Select(static value => (WordOf<T>(value)!, value)), .. synonyms];
        return new TopicSetting(key, name)
        {
            CreateOption = () => Bind(OptionOf.Choice("--" + name, [], help, choices), set),
            Parse = (settings, typed, value) =>
                Array.FindIndex(choices, choice => choice.Word.Equals(value.Trim(), StringComparison.OrdinalIgnoreCase)) is >= 0 and int i
                    ? set(settings, choices[i].Value)
                    : throw Invalid(typed, value, string.Join(" or ", choices.Select(static choice => choice.Word))),
            ToJson = settings => WordOf(get(settings)),
            Format = settings => WordOf(get(settings)) ?? "-",
        };
    }

    private static (Option Option, OptionReader Read) Bind<T>(Option<T> option, Setter<T> set) =>
        (option, (settings, session) => session.Get(option) is { } value ? set(settings, value) : settings);

    /// <summary>Parses a number of milliseconds, or a duration with a unit.</summary>
    private static TimeSpan ParseMillis(string key, string value, bool unlimited)
    {
        if (unlimited && value is "-1")
        {
            return Timeout.InfiniteTimeSpan;
        }

        if (long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long ms) && ms <= MaxDuration.TotalMilliseconds)
        {
            return TimeSpan.FromMilliseconds(ms);
        }

        return DurationText.TryParse(value, out TimeSpan duration)
            ? duration
            : throw Invalid(key, value, $"whole milliseconds{(unlimited ? ", -1 for unlimited," : null)} or {DurationText.Expected}");
    }

    private static CommandFailure Invalid(string key, string value, string expected) =>
        CommandFailure.Usage($"'{value}' is not a valid value for {key} (--config)", $"expected {expected}");
}
