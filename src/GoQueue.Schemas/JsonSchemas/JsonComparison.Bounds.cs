using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Bounds: each demand, and what implies it.</summary>
internal sealed partial class JsonComparison
{
    private static void DemandScalars(JsonPlace expected, IReadOnlyList<JsonPlace> written, JsonTypes may, string path, List<string> reasons)
    {
        if ((may & JsonTypes.Number) != JsonTypes.None && JsonBounds.Numbers(expected) is { } bounds)
        {
            NumberBounds[] known = [.. written.Select(JsonBounds.Numbers).OfType<NumberBounds>()];
            Check(bounds.Minimum is not { } minimum || known.Any(other => other.Minimum >= minimum || other.Above >= minimum), "minimum", bounds.Minimum);
            Check(bounds.Above is not { } above || known.Any(other => other.Minimum > above || other.Above >= above), "exclusiveMinimum", bounds.Above);
            Check(bounds.Maximum is not { } maximum || known.Any(other => other.Maximum <= maximum || other.Below <= maximum), "maximum", bounds.Maximum);
            Check(bounds.Below is not { } below || known.Any(other => other.Maximum < below || other.Below <= below), "exclusiveMaximum", bounds.Below);
            bool isWholeEnough = bounds.MultipleOf == 1 && (may & JsonTypes.Fraction) == JsonTypes.None;
            Check(bounds.MultipleOf is not { } unit || isWholeEnough || known.Any(other => other.MultipleOf % unit == 0), "multipleOf", bounds.MultipleOf);
        }

        if (may.HasFlag(JsonTypes.String))
        {
            CheckCounts(expected, written, "minLength", "maxLength", path, reasons);
            string? pattern = JsonBounds.Pattern(expected);
            Check(pattern is null || written.Any(place => JsonBounds.Pattern(place) == pattern), "pattern", pattern);
        }

        void Check(bool isMet, string keyword, object? value)
        {
            if (!isMet)
            {
                reasons.Add($"{path}/{keyword}: the writer allows values beyond {value}");
            }
        }
    }

    private static void CheckCounts(JsonPlace expected, IReadOnlyList<JsonPlace> written, string least, string most, string path, List<string> reasons)
    {
        if (JsonBounds.Count(expected, least) is { } minimum and > 0 && !written.Any(place => JsonBounds.Count(place, least) >= minimum))
        {
            reasons.Add($"{path}/{least}: the writer allows fewer than {minimum}");
        }

        if (JsonBounds.Count(expected, most) is { } maximum && !written.Any(place => JsonBounds.Count(place, most) <= maximum))
        {
            reasons.Add($"{path}/{most}: the writer allows more than {maximum}");
        }
    }

    private void DemandItems(JsonPlace expected, IReadOnlyList<JsonPlace> written, string path, List<string> reasons)
    {
        CheckCounts(expected, written, "minItems", "maxItems", path, reasons);
        if (expected["uniqueItems"] is { ValueKind: JsonValueKind.True } && !written.Any(static place => place["uniqueItems"] is { ValueKind: JsonValueKind.True }))
        {
            reasons.Add($"{path}/uniqueItems: the writer allows duplicate items");
        }

        if (expected.Child("contains") is { } contained && !written.Any(place => place.Child("contains") is { } other && Accept(contained, [other], path).Count == 0))
        {
            reasons.Add($"{path}/contains: the writer allows arrays without a matching item");
        }

        int first = written.Append(expected).Max(static place => Tuple(place).Count);
        for (int i = 0; i <= first; i++)
        {
            if (ItemAt(expected, i) is { } item && !written.Any(place => JsonBounds.Count(place, "maxItems") <= i))
            {
                reasons.AddRange(Accept(item, [.. written.Select(place => ItemAt(place, i)).OfType<JsonPlace>()], i < first ? $"{path}/items/{i}" : $"{path}/items"));
            }
        }
    }

    private static IReadOnlyList<JsonPlace> Tuple(JsonPlace place) => place.List("items") is { Count: > 0 } items ? items : place.List("prefixItems");

    private static JsonPlace? ItemAt(JsonPlace place, int index)
    {
        IReadOnlyList<JsonPlace> tuple = Tuple(place);
        return index < tuple.Count ? tuple[index] : place["items"] is { ValueKind: JsonValueKind.Array } ? place.Child("additionalItems") : place.Child("items");
    }
}
