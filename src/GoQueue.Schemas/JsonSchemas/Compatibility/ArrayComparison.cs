using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>Compares the keywords that describe the items of an array.</summary>
internal sealed class ArrayComparison(JsonComparison comparison, JsonSubschema reader, Conjunction writer)
{
    private const string Unevaluated = "unevaluatedItems";

    public IEnumerable<string> Compare() => CompareContents().Concat(CompareItems());

    private static long MinContains(JsonSubschema subschema) => JsonBounds.Count(subschema, "minContains") ?? 1;

    private IEnumerable<string> CompareContents()
    {
        if (
            reader["uniqueItems"] is { ValueKind: JsonValueKind.True }
            && !writer.Having("uniqueItems").Any(static subschema => subschema["uniqueItems"] is { ValueKind: JsonValueKind.True })
        )
        {
            yield return "/uniqueItems: the writer allows duplicate items";
        }

        if (reader.Child("contains") is not { } wanted)
        {
            yield break;
        }

        long minimum = MinContains(reader);
        if (
            minimum > 0
            && !writer
                .Having("contains")
                .Any(jsonSubschema =>
                    MinContains(jsonSubschema) >= minimum
                    && jsonSubschema.Child("contains") is { } other
                    && comparison.Accepts(wanted, other)
                )
        )
        {
            yield return minimum == 1
                ? "/contains: the writer allows arrays without a matching item"
                : $"/minContains: the writer allows fewer than {minimum} matching items";
        }

        if (
            JsonBounds.Count(reader, "maxContains") is { } maximum
            && !BoundsComparison.HasAtMost(writer, "maxItems", maximum)
            && !writer
                .Having("contains")
                .Any(place =>
                    JsonBounds.Count(place, "maxContains") <= maximum
                    && place.Child("contains") is { } other
                    && comparison.Strict.Accepts(other, wanted)
                )
        )
        {
            yield return $"/maxContains: the writer allows more than {maximum} matching items";
        }
    }

    private IEnumerable<string> CompareItems()
    {
        if ((reader["items"] ?? reader["prefixItems"] ?? reader[Unevaluated]) is null)
        {
            return [];
        }

        // The index after the longest tuple represents all further items.
        int longest = writer
            .Declarations(Unevaluated)
            .Concat(comparison.Context.AllOf(reader).Declarations(Unevaluated))
            .Max(static subschema => subschema.CountOf(subschema.TupleKeyword));
        JsonMember[] items =
        [
            .. comparison
                .Context.Findings.Metered(Enumerable.Range(0, longest + 1))
                .TakeWhile(index => !BoundsComparison.HasAtMost(writer, "maxItems", index))
                .Select(static index => new JsonMember(Index: index)),
        ];
        return items
            .SelectMany(item =>
                item.SchemasIn(reader, comparison.Context.Findings)
                    .SelectMany(schema =>
                        comparison.Conflicts(schema, writer.ValuesOf(item), item.Index < longest ? $"/items/{item.Index}" : "/items")
                    )
            )
            .Concat(new UnevaluatedComparison(comparison, reader, writer, Unevaluated).Compare(items));
    }
}
