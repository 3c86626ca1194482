using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>
/// Implements <c>unevaluatedProperties</c> and <c>unevaluatedItems</c>, which constrain what no other keyword evaluated. That depends on
/// which alternatives match, so the value is read again. Schemas without these keywords do not incur the cost.
/// </summary>
internal sealed record UnevaluatedRules(JsonRule? Properties, JsonRule? Items)
{
    /// <summary>Call after the owner's other keywords have passed, with the reader on the value's first token.</summary>
    public bool Check(Utf8JsonReader value, JsonRule owner, PayloadCheck check)
    {
        bool isObject = value.TokenType == JsonTokenType.StartObject;
        JsonRule? rule =
            isObject ? Properties
            : value.TokenType == JsonTokenType.StartArray ? Items
            : null;
        if (rule is null)
        {
            return true;
        }

        List<JsonRule> applied = [];
        Collect(owner, value, check, applied);
        // Such a nested rule has already evaluated everything that remained.
        return applied.Exists(other => other != owner && (isObject ? other.Unevaluated?.Properties : other.Unevaluated?.Items) is not null)
            || (isObject ? CheckProperties(value, applied, rule, check) : CheckItems(value, applied, rule, check));
    }

    private static bool CheckProperties(Utf8JsonReader reader, List<JsonRule> applied, JsonRule rule, PayloadCheck check)
    {
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string name = reader.GetString()!;
            reader.Read();
            if (applied.Exists(other => !check.Spend(1) || other.Objects?.Covers(name, check) == true))
            {
                reader.TrySkip();
            }
            else if (rule.IsForbidden)
            {
                return check.Fail($"the property '{name}' is not allowed");
            }
            else if (!rule.Check(ref reader, check))
            {
                return check.At(name);
            }
        }

        return !check.IsAborted;
    }

    private static bool CheckItems(Utf8JsonReader reader, List<JsonRule> applied, JsonRule rule, PayloadCheck check)
    {
        for (int i = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; i++)
        {
            if (Covers(applied, i, reader, check))
            {
                reader.TrySkip();
            }
            else if (rule.IsForbidden)
            {
                return check.Fail($"the item {i} is not allowed");
            }
            else if (!rule.Check(ref reader, check))
            {
                return check.At(i.ToString());
            }
        }

        return !check.IsAborted;
    }

    /// <summary>Collects all rules that match the same value and have therefore evaluated part of it.</summary>
    private static void Collect(JsonRule? rule, Utf8JsonReader value, PayloadCheck check, List<JsonRule> applied)
    {
        if (rule is null || !check.Step())
        {
            return;
        }

        applied.Add(rule);
        Collect(rule.Reference, value, check, applied);
        foreach (JsonRule part in rule.AllOf)
        {
            Collect(part, value, check, applied);
        }

        foreach (JsonRule part in rule.AnyOf.Concat(rule.OneOf))
        {
            if (JsonRule.Fits(part, value, check))
            {
                Collect(part, value, check, applied);
            }
        }

        if (rule.If is not null)
        {
            bool holds = JsonRule.Fits(rule.If, value, check);
            Collect(holds ? rule.If : null, value, check, applied);
            Collect(holds ? rule.Then : rule.Else, value, check, applied);
        }

        foreach (JsonRule part in value.TokenType == JsonTokenType.StartObject ? rule.Objects?.Present(value, check) ?? [] : [])
        {
            Collect(part, value, check, applied);
        }
    }

    private static bool Covers(List<JsonRule> rules, int index, Utf8JsonReader item, PayloadCheck check)
    {
        foreach (JsonRule rule in rules)
        {
            if (!check.Spend(1))
            {
                return false;
            }

            if (
                rule.Arrays is { } arrays
                && (
                    arrays.Rest is not null
                    || index < arrays.First.Count
                    || (arrays.Contains is not null && JsonRule.Fits(arrays.Contains, item, check))
                )
            )
            {
                return true;
            }
        }

        return false;
    }
}
