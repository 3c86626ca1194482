using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>
/// A compiled schema. Validates token by token, without allocating for valid input. Alternatives reread the value from a copy of the
/// reader. On success the reader is on the value's last token; on failure its position is undefined.
/// </summary>
internal sealed partial class JsonRule
{
    private JsonValueSet? listed;

    public bool IsForbidden { get; init; }

    public JsonTypes Types { get; set; } = JsonTypes.All;

    /// <summary>The values allowed by <c>enum</c> or <c>const</c>; null allows any.</summary>
    public JsonElement[]? Values
    {
        get;
        set
        {
            field = value;
            listed = value is null ? null : new JsonValueSet(value);
        }
    }

    public JsonRule? Reference { get; set; }

    public IReadOnlyList<JsonRule> AllOf { get; set; } = [];

    public IReadOnlyList<JsonRule> AnyOf { get; set; } = [];

    public IReadOnlyList<JsonRule> OneOf { get; set; } = [];

    public JsonRule? Not { get; set; }

    public JsonRule? If { get; set; }

    public JsonRule? Then { get; set; }

    public JsonRule? Else { get; set; }

    public NumberBounds? Numbers { get; set; }

    public TextBounds? Texts { get; set; }

    public ArrayRules? Arrays { get; set; }

    public ObjectRules? Objects { get; set; }

    public UnevaluatedRules? Unevaluated { get; set; }

    /// <summary>The subschemas that apply to the same value as this schema.</summary>
    public IEnumerable<JsonRule> InPlaceRules =>
        (
            (JsonRule?[])
                [
                    Reference,
                    Not,
                    If,
                    Then,
                    Else,
                    .. AllOf,
                    .. AnyOf,
                    .. OneOf,
                    .. Objects?.WhenPresent.Select(static entry => entry.Rule) ?? [],
                ]
        ).OfType<JsonRule>();

    private bool HasCombinations => AllOf.Count > 0 || AnyOf.Count > 0 || OneOf.Count > 0 || Not is not null || If is not null;

    /// <summary>Validates a value. The reader must be on its first token.</summary>
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        long start = reader.TokenStartIndex;
        bool isValid = CheckKeywords(ref reader, check);
        return check.Spend((reader.BytesConsumed - start) / PayloadCheck.BytesPerStep) && isValid;
    }

    private bool CheckKeywords(ref Utf8JsonReader reader, PayloadCheck check)
    {
        if (!check.Step() || (IsForbidden && !check.Fail("no value is allowed here")))
        {
            return false;
        }

        if (Reference is not null)
        {
            Utf8JsonReader again = reader;
            if (!Reference.Check(ref again, check))
            {
                return false;
            }
        }

        if (HasCombinations && !CheckCombinations(reader, check))
        {
            return false;
        }

        if (Values is not null && !listed!.Contains(reader, check))
        {
            return check.IsReporting
                && check.Fail(
                    $"{Shown(ref reader)} is not one of {string.Join(", ", Values.Take(CompatibilityFindings.MaxCount).Select(static value => value.GetRawText()))}"
                );
        }

        return Unevaluated is null ? CheckByType(ref reader, check) : CheckAll(ref reader, check, Unevaluated);
    }

    private bool CheckAll(ref Utf8JsonReader reader, PayloadCheck check, UnevaluatedRules unevaluated)
    {
        Utf8JsonReader whole = reader;
        return CheckByType(ref reader, check) && unevaluated.Check(whole, this, check);
    }

    private bool CheckByType(ref Utf8JsonReader reader, PayloadCheck check)
    {
        JsonTypes type = TypeOf(ref reader);
        return (Types & type) == 0
            ? check.Fail($"{JsonTypeNames.Describe(type)} found, {JsonTypeNames.Describe(Types)} expected")
            : type switch
            {
                JsonTypes.Integer or JsonTypes.Fraction => Numbers is null || Numbers.Check(ref reader, check),
                JsonTypes.String => Texts is null || Texts.Check(ref reader, check),
                JsonTypes.Array => Arrays is null ? reader.TrySkip() : Arrays.Check(ref reader, check),
                JsonTypes.Object => Objects is null ? reader.TrySkip() : Objects.Check(ref reader, check),
                _ => true,
            };
    }

    private bool CheckCombinations(Utf8JsonReader reader, PayloadCheck check)
    {
        foreach (JsonRule rule in AllOf)
        {
            Utf8JsonReader again = reader;
            if (!rule.Check(ref again, check))
            {
                return false;
            }
        }

        return (AnyOf.Count == 0 || Count(AnyOf, reader, check, enough: 1) > 0 || FailAnyOf(reader, check))
            && (OneOf.Count == 0 || CheckOneOf(Count(OneOf, reader, check, enough: 2), check))
            && (Not is null || !Fits(Not, reader, check) || check.Fail("the value matches the schema that 'not' excludes"))
            && (If is null || CheckCondition(reader, check));
    }

    private static bool CheckOneOf(int fitting, PayloadCheck check) =>
        fitting == 1 || check.Fail(fitting == 0 ? "no alternative of oneOf matches" : "more than one alternative of oneOf matches");

    private bool CheckCondition(Utf8JsonReader reader, PayloadCheck check)
    {
        JsonRule? next = Fits(If!, reader, check) ? Then : Else;
        return next is null || next.Check(ref reader, check);
    }

    private static int Count(IReadOnlyList<JsonRule> rules, Utf8JsonReader reader, PayloadCheck check, int enough)
    {
        int fitting = 0;
        for (int i = 0; i < rules.Count && fitting < enough; i++)
        {
            fitting += Fits(rules[i], reader, check) ? 1 : 0;
        }

        return fitting;
    }

    internal static bool Fits(JsonRule rule, Utf8JsonReader reader, PayloadCheck check)
    {
        bool wasReporting = check.IsReporting;
        check.IsReporting = false;
        bool fits = rule.Check(ref reader, check);
        check.IsReporting = wasReporting;
        return fits;
    }

    private bool FailAnyOf(Utf8JsonReader reader, PayloadCheck check) =>
        check is { ExplainsAlternatives: true, IsReporting: true }
            ? AlternativeFor(TypeOf(ref reader)).Check(ref reader, check)
            : check.Fail("no alternative of anyOf matches");

    private JsonRule AlternativeFor(JsonTypes type) => AnyOf.FirstOrDefault(rule => rule.Allows(type), AnyOf[0]);

    private bool Allows(JsonTypes type) =>
        (Types & type) != JsonTypes.None
        && Reference?.Allows(type) != false
        && AllOf.All(part => part.Allows(type))
        && (Values is null || Array.Exists(Values, value => JsonTypeNames.Of(value) == type));

    private static JsonTypes TypeOf(ref Utf8JsonReader reader) =>
        reader.TokenType switch
        {
            JsonTokenType.String => JsonTypes.String,
            JsonTokenType.StartObject => JsonTypes.Object,
            JsonTokenType.StartArray => JsonTypes.Array,
            JsonTokenType.Null => JsonTypes.Null,
            JsonTokenType.True or JsonTokenType.False => JsonTypes.Boolean,
            _ => reader.ValueSpan.IndexOfAny((byte)'.', (byte)'e', (byte)'E') < 0 || new ExactNumber(reader.ValueSpan).IsInteger
                ? JsonTypes.Integer
                : JsonTypes.Fraction,
        };

    private static string Shown(ref Utf8JsonReader reader)
    {
        const int Longest = 100;
        string text = JsonElement.ParseValue(ref reader).GetRawText();
        return text.Length <= Longest ? text : text[..Longest] + "...";
    }
}
