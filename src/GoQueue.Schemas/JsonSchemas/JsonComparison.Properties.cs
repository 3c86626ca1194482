using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Objects: the content models of S3.</summary>
internal sealed partial class JsonComparison
{
    private void DemandProperties(JsonPlace expected, IReadOnlyList<JsonPlace> written, string path, List<string> reasons)
    {
        CheckCounts(expected, written, "minProperties", "maxProperties", path, reasons);
        HashSet<string> always = [.. written.SelectMany(static place => JsonBounds.Names(place["required"]))];
        foreach (string name in JsonBounds.Names(expected["required"]).Where(name => !always.Contains(name) && !HasDefault(expected, name)))
        {
            reasons.Add($"{path}/required: the property '{name}' may be missing, and has no default");
        }

        foreach (string name in written.Append(expected).SelectMany(static place => place.Map("properties")).Select(static property => property.Name).Distinct())
        {
            JsonPlace[] known = [.. written.SelectMany(place => SchemasOf(place, name))];
            bool isOpen = known.Length == 0;
            foreach (JsonPlace property in SchemasOf(expected, name))
            {
                IReadOnlyList<string> found = Accept(property, known, $"{path}/properties/{name}");
                reasons.AddRange(found.Count == 0 ? []
                    : isOpen ? [$"{path}/properties/{name}: the writer allows any value, because it allows additional properties"]
                    : property.Schema.ValueKind == JsonValueKind.False ? [$"{path}/properties/{name}: the writer allows the property, but the reader does not"]
                    : found);
            }
        }

        foreach ((string pattern, JsonPlace place) in expected.Map("patternProperties"))
        {
            reasons.AddRange(Accept(place, [.. written.SelectMany(other => SchemasOfPattern(other, pattern))], $"{path}/patternProperties/{pattern}"));
        }

        if (expected.Child("additionalProperties") is { } others)
        {
            reasons.AddRange(Accept(others, [.. written.Select(static place => place.Child("additionalProperties")).OfType<JsonPlace>()], $"{path}/additionalProperties"));
            foreach ((string pattern, JsonPlace place) in written.SelectMany(static place => place.Map("patternProperties")).Where(entry => !expected.Map("patternProperties").Any(own => own.Name == entry.Name)))
            {
                reasons.AddRange(Accept(others, [place], $"{path}/patternProperties/{pattern}"));
            }
        }

        if (expected.Child("propertyNames") is { } names)
        {
            reasons.AddRange(Accept(names, [OfType(expected, "string"), .. written.Select(static place => place.Child("propertyNames")).OfType<JsonPlace>()], $"{path}/propertyNames"));
        }

        DemandDependencies(expected, written, path, reasons);
    }

    private static void DemandDependencies(JsonPlace expected, IReadOnlyList<JsonPlace> written, string path, List<string> reasons)
    {
        foreach (string keyword in (string[])["dependencies", "dependentRequired", "dependentSchemas"])
        {
            foreach ((string name, JsonPlace dependency) in expected.Map(keyword))
            {
                bool isKnown = written.SelectMany(place => place.Map(keyword)).Any(other => other.Name == name
                    && (JsonElement.DeepEquals(other.Place.Schema, dependency.Schema) || (dependency.Schema.ValueKind == JsonValueKind.Array && JsonBounds.Names(dependency.Schema).All(JsonBounds.Names(other.Place.Schema).Contains))));
                if (!isKnown)
                {
                    reasons.Add($"{path}/{keyword}/{name}: the dependency is new or stricter");
                }
            }
        }
    }

    /// <summary>S4: what reads it fills the value in.</summary>
    private static bool HasDefault(JsonPlace place, string name) =>
        place.Map("properties").FirstOrDefault(property => property.Name == name).Place is { } property && (property["default"] is not null || property.Target?["default"] is not null);

    /// <summary>Every schema that a property of this name must fit; none when anything may stand there.</summary>
    private static List<JsonPlace> SchemasOf(JsonPlace place, string name)
    {
        List<JsonPlace> all = [.. place.Map("properties").Where(property => property.Name == name).Select(static property => property.Place)];
        all.AddRange(place.Map("patternProperties").Where(pattern => new BoundedPattern(pattern.Name).Matches(name)).Select(static pattern => pattern.Place));
        return all.Count > 0 ? all : place.Child("additionalProperties") is { } others ? [others] : [];
    }

    private static IReadOnlyList<JsonPlace> SchemasOfPattern(JsonPlace place, string pattern) =>
        place.Map("patternProperties").FirstOrDefault(other => other.Name == pattern).Place is { } same ? [same] : place.Child("additionalProperties") is { } others ? [others] : [];
}
