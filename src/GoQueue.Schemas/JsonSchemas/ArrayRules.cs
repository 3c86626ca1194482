using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Constraints on an array.</summary>
/// <param name="First">One rule for each leading item.</param>
/// <param name="Rest">The rule for the remaining items; null allows any value.</param>
internal sealed record ArrayRules(
    IReadOnlyList<JsonRule> First,
    JsonRule? Rest,
    long? MinItems,
    long? MaxItems,
    bool IsUnique,
    JsonRule? Contains,
    long MinContains,
    long? MaxContains
)
{
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        JsonValueSet? seen = IsUnique ? new() : null;
        int count = 0;
        long contained = 0;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (seen is not null && !IsNew(reader, seen, check))
            {
                return check.At(count.ToString());
            }

            if (Contains is not null && JsonRule.Fits(Contains, reader, check))
            {
                contained++;
            }

            JsonRule? rule = count < First.Count ? First[count] : Rest;
            if (!(rule is null ? reader.TrySkip() : rule.Check(ref reader, check)))
            {
                return check.At(count.ToString());
            }

            count++;
        }

        return (count >= MinItems.GetValueOrDefault() || check.Fail($"{count} items, at least {MinItems} expected"))
            && (MaxItems is null || count <= MaxItems || check.Fail($"{count} items, at most {MaxItems} expected"))
            && (
                Contains is null
                || (contained >= MinContains && !(contained > MaxContains))
                || check.Fail($"{contained} items match 'contains', {MinContains} to {MaxContains?.ToString() ?? "any number"} expected")
            );
    }

    private static bool IsNew(Utf8JsonReader reader, JsonValueSet seen, PayloadCheck check)
    {
        long start = reader.TokenStartIndex;
        return (seen.Add(JsonElement.ParseValue(ref reader)) || check.Fail("the item is a duplicate, but items must be unique"))
            && check.Spend(4 + ((reader.BytesConsumed - start) / 4));
    }
}
