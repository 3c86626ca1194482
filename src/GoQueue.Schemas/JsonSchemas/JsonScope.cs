using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>The documents that a schema consists of, and how references find their way in them. Nothing outside is ever fetched.</summary>
internal sealed class JsonScope
{
    public const string Main = "";

    private readonly Dictionary<string, JsonElement> documents = [];
    private readonly Dictionary<string, JsonPlace> named = [];

    private JsonScope(JsonElement main, IEnumerable<(string Name, JsonElement Schema)> references)
    {
        documents[Main] = main;
        foreach ((string name, JsonElement schema) in references)
        {
            documents[name] = schema;
        }
    }

    public JsonPlace Root => At(Main);

    /// <exception cref="JsonException">A reference leads nowhere.</exception>
    public static JsonScope Open(JsonElement main, IEnumerable<(string Name, JsonElement Schema)> references)
    {
        JsonScope scope = new(main, references);
        List<JsonPlace> all = [.. scope.documents.Keys.SelectMany(document => Everything(scope.At(document)))];
        foreach (JsonPlace place in all)
        {
            scope.Name(place);
        }

        foreach (JsonPlace place in all)
        {
            _ = place.Target;
        }

        return scope;
    }

    public bool HasSiblingsOfReferences(string document) =>
        documents[document] is { ValueKind: JsonValueKind.Object } root && root.TryGetProperty("$schema", out JsonElement schema) && schema.ValueKind == JsonValueKind.String
        && schema.GetString() is { } dialect && (dialect.Contains("/2019-09/") || dialect.Contains("/2020-12/"));

    public JsonPlace Resolve(string reference, JsonPlace from)
    {
        int mark = reference.IndexOf('#');
        string file = mark < 0 ? reference : reference[..mark];
        string fragment = mark < 0 ? string.Empty : Uri.UnescapeDataString(reference[(mark + 1)..]);
        JsonPlace start = file.Length == 0 ? At(from.Document)
            : Find(file) ?? Find(Absolute(file, BaseOf(from.Document)))
            ?? throw new JsonException(
                $"{from.Pointer}/$ref: '{reference}' is not among the references of the schema; the registry fetches no remote "
                + "schemas, so add it as a reference");
        return fragment.Length == 0 ? start
            : fragment[0] == '/' ? Follow(start, fragment, reference)
            : named.GetValueOrDefault($"{start.Document}#{fragment}") ?? throw new JsonException($"{from.Pointer}/$ref: there is no anchor '{fragment}'");
    }

    /// <summary>A reference that a schema around it may direct elsewhere, when both ends have the anchor.</summary>
    public JsonPlace ResolveDynamic(string reference, JsonPlace from, string anchor)
    {
        JsonPlace target = Resolve(reference, from);
        JsonPlace? outermost = anchor == "$recursiveAnchor" ? Root : target[anchor]?.GetString() is { } name ? named.GetValueOrDefault($"{Main}#{name}") : null;
        return target[anchor] is { ValueKind: JsonValueKind.String or JsonValueKind.True } mark && outermost?[anchor] is { } other && JsonElement.DeepEquals(mark, other) ? outermost : target;
    }

    private static IEnumerable<JsonPlace> Everything(JsonPlace place) => place.Children().SelectMany(Everything).Prepend(place);

    private static JsonPlace Follow(JsonPlace start, string pointer, string reference)
    {
        JsonElement at = start.Schema;
        foreach (string part in pointer[1..].Split('/').Select(static part => part.Replace("~1", "/").Replace("~0", "~")))
        {
            bool isThere = at.ValueKind switch
            {
                JsonValueKind.Object => at.TryGetProperty(part, out at),
                JsonValueKind.Array when int.TryParse(part, out int index) && index >= 0 && index < at.GetArrayLength() => (at = at[index]).ValueKind != JsonValueKind.Undefined,
                _ => false,
            };
            if (!isThere)
            {
                throw new JsonException($"$ref '{reference}' cannot be resolved");
            }
        }

        return start with { Pointer = start.Pointer + pointer, Schema = at };
    }

    private static string Absolute(string file, string? baseUri) =>
        baseUri is not null && Uri.TryCreate(baseUri, UriKind.Absolute, out Uri? from) && Uri.TryCreate(from, file, out Uri? whole) ? whole.AbsoluteUri : file;

    private JsonPlace At(string document) => new(this, document, string.Empty, documents[document]);

    private JsonPlace? Find(string name) => documents.ContainsKey(name) ? At(name) : named.GetValueOrDefault(name);

    private string? BaseOf(string document) => IdOf(documents[document]) ?? (document.Length > 0 ? document : null);

    private void Name(JsonPlace place)
    {
        if (IdOf(place.Schema) is { Length: > 0 } id)
        {
            named.TryAdd(id[0] == '#' ? place.Document + id : Absolute(id.TrimEnd('#'), place.Pointer.Length > 0 ? BaseOf(place.Document) : null), place);
        }

        foreach (string keyword in (string[])["$anchor", "$dynamicAnchor"])
        {
            if (place[keyword] is { ValueKind: JsonValueKind.String } anchor)
            {
                named.TryAdd($"{place.Document}#{anchor.GetString()}", place);
            }
        }
    }

    /// <summary>Draft 4 has no dollar sign.</summary>
    private static string? IdOf(JsonElement schema) => schema.ValueKind != JsonValueKind.Object ? null
        : schema.TryGetProperty("$id", out JsonElement id) || schema.TryGetProperty("id", out id) ? id.ValueKind == JsonValueKind.String ? id.GetString() : null
        : null;
}
