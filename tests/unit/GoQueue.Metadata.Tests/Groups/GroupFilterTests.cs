using System.Globalization;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class GroupFilterTests
{
    private static readonly string[] Texts = ["", "a", "ab", "ba", "ä", "7", "-3", "+07", "7 ", "99999999999999999999"];
    private static readonly string[] Symbols = ["==", "!=", "<", "<=", ">", ">="];

    [Theory]
    [InlineData("""headers.region in ["de","fr"] && key.startsWith("b2b-")""", true)]
    [InlineData("\ufeff// EU only\r\nheaders['region']\u00a0== '\\x64\\u0065'\r\n", true)]
    [InlineData("headers.region == 'us'", false)]
    [InlineData("headers.missing != 'x'", false)]
    [InlineData("!(headers.missing == 'x')", false)]
    [InlineData("headers.missing == 'x' || priority == 'high'", true)]
    [InlineData("!(headers.missing == 'x' && false)", true)]
    [InlineData("true || true && false", true)]
    [InlineData("headers.binary != 'a\ufffd' && headers.binary.startsWith('a')", true)]
    public void A_filter_follows_CEL(string filter, bool matches) =>
        Assert.Equal(
            matches,
            Matches(
                filter,
                "b2b-1",
                [RecordHeader.OfText("region", "us"), RecordHeader.OfText("region", "de"), new("binary", new byte[] { 97, 255 })]
            )
        );

    [Theory]
    [InlineData("key = 'a'", "column 5 ", "use ==")]
    [InlineData("key == 'a'\n AND true", "line 2, column 2 ", "use &&")]
    [InlineData("value == 'a'", "column 1 ", "unknown field")]
    [InlineData("key == de", "column 8 ", "strings need quotes")]
    [InlineData("key == 'a", "column 8 ", "closing quote")]
    [InlineData("key == “a”", "column 8 ", "typographic")]
    [InlineData("key ==", "column 7 (the end)", "expected a field")]
    [InlineData("true && headers.content-type == 'a'", "column 24 ", "hyphen")]
    [InlineData("key.matches('a+')", "column 5 ", "regular expressions")]
    [InlineData("headers.n > 5", "column 13 ", "int()")]
    [InlineData("priority in ['high', 'urgent']", "column 22 ", "the priorities are")]
    [InlineData("priority >= 'high'", "column 1 ", "without an order")]
    [InlineData("headers.vip", "column 1 ", "expected a condition")]
    [InlineData(" ", "column 2 ", "unset")]
    public void An_error_names_the_position_and_the_cause(string filter, string position, string cause) =>
        Assert.All([position, cause], part => Assert.Contains(part, GroupFilter.Parse(filter).Error.Detail, StringComparison.Ordinal));

    [Theory]
    [InlineData("!", GroupFilter.MaxDepth, "nesting")]
    [InlineData("true&&", GroupFilter.MaxConditions - 1, "conditions")]
    [InlineData(" ", GroupFilter.MaxBytes - 4, "bytes")]
    public void A_filter_is_accepted_up_to_each_limit(string prefix, int most, string cause)
    {
        string longest = string.Concat(Enumerable.Repeat(prefix, most)) + "true";
        Assert.True(GroupFilter.Parse(longest).IsOk);
        Assert.Contains(cause, GroupFilter.Parse(prefix + longest).Error.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(" 100 / Sec ", "100/s")]
    [InlineData("0.5/s", "1/2s")]
    [InlineData("5/120s", "5/2m")]
    [InlineData("5/.5h", "5/30m")]
    [InlineData("0/s", "greater than zero")]
    [InlineData("100", "a period")]
    [InlineData("1,000/s", "separators")]
    [InlineData("1.000/s", "thousands")]
    [InlineData("1/0s", "1 ms to 1 day")]
    public void A_rate_is_normalized_or_rejected(string text, string expected) =>
        Assert.Contains(
            expected,
            DeliveryRate.Parse("rate", text).TryGet(out DeliveryRate rate, out Error error) ? rate.ToString() : error.Detail,
            StringComparison.Ordinal
        );

    /// <summary>The naive evaluator works on strings, and uses C#'s three-valued logic with null as CEL's error.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void The_evaluator_agrees_with_a_naive_evaluator()
    {
        Random random = new(1);
        for (int i = 0; i < 10_000; i++)
        {
            Dictionary<string, string?> fields = ((string[])["key", "headers.a", "headers.b"])
                .Where(name => name == "key" || random.Next(4) > 0)
                .ToDictionary(static name => name, _ => random.Next(6) == 0 ? null : Pick(random, Texts));
            RecordHeader[] headers =
            [
                .. fields
                    .Where(static one => one.Key != "key")
                    .Select(static one => new RecordHeader(
                        one.Key[^1..],
                        System.Text.Encoding.UTF8.GetBytes(one.Value ?? ""),
                        one.Value is null
                    )),
            ];
            (string filter, bool? expected) = Expression(random, fields, random.Next(4));
            Assert.Equal(
                (filter, expected is true, expected is false),
                (filter, Matches(filter, fields["key"], headers), Matches($"!({filter})", fields["key"], headers))
            );
        }
    }

    private static (string Text, bool? Value) Expression(Random random, Dictionary<string, string?> fields, int depth)
    {
        if (depth == 0)
        {
            return Condition(random, fields);
        }

        (string left, bool? one) = Expression(random, fields, depth - 1);
        (string right, bool? other) = Expression(random, fields, depth - 1);
        return random.Next(3) switch
        {
            0 => ($"!({left})", !one),
            1 => ($"{left} && {right}", one & other),
            _ => ($"({left} || {right})", one | other),
        };
    }

    private static (string Text, bool? Value) Condition(Random random, Dictionary<string, string?> fields)
    {
        (string name, string text, string symbol) = (
            Pick(random, "key", "headers.a", "headers.b"),
            Pick(random, Texts),
            Pick(random, Symbols)
        );
        string[] list = random.GetItems(Texts, random.Next(6));
        bool exists = fields.TryGetValue(name, out string? value);
        bool isNumber = long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number);
        return random.Next(9) switch
        {
            0 => ("has(headers.a)", fields.ContainsKey("headers.a")),
            1 => ("'b' in headers", fields.ContainsKey("headers.b")),
            2 => ($"{name}.startsWith('{text}')", value?.StartsWith(text, StringComparison.Ordinal)),
            3 => ($"{name}.endsWith('{text}')", value?.EndsWith(text, StringComparison.Ordinal)),
            4 => ($"{name}.contains('{text}')", value?.Contains(text, StringComparison.Ordinal)),
            5 => (
                $"{name} in [{string.Join(',', list.Select(static item => $"'{item}'"))}]",
                exists ? Array.IndexOf(list, value) >= 0 : null
            ),
            6 => ($"{name} == null", exists ? value is null : null),
            7 => ($"7 {symbol} int({name})", isNumber ? Holds(symbol, 7L.CompareTo(number)) : null),
            _ => (
                $"{name} {symbol} '{text}'",
                value is not null || (exists && symbol is "==" or "!=") ? Holds(symbol, string.CompareOrdinal(value, text)) : null
            ),
        };
    }

    private static bool Holds(string symbol, int order) =>
        symbol switch
        {
            "==" => order == 0,
            "!=" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            _ => order >= 0,
        };

    private static string Pick(Random random, params string[] choices) => choices[random.Next(choices.Length)];

    private static bool Matches(string filter, string? key, RecordHeader[] headers)
    {
        using RecordBatchBuilder builder = new();
        builder.TryAppend(default, System.Text.Encoding.UTF8.GetBytes(key ?? ""), key is null, default, true, headers, int.MaxValue);
        using SharedBuffer batch = builder.Build();
        Assert.True(GroupFilter.Parse(filter).TryGet(out GroupFilter? parsed, out Error error), error.ToString());
        return parsed.Matches(RecordBatchReader.RecordAt(batch.Span, 0), PriorityLane.High);
    }
}
