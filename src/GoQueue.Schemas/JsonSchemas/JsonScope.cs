using System.Collections.Concurrent;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Holds the documents of a schema and resolves references among them. Never fetches external documents.</summary>
internal sealed class JsonScope
{
    private static readonly Uri DefaultBase = new("schema://registry/");

    private readonly Dictionary<string, SchemaNode> documents = [];
    private readonly Dictionary<string, SchemaNode> byUri = [];
    private readonly ConcurrentDictionary<string, BoundedPattern> patterns = [];
    private readonly bool isLegacy;
    private readonly SchemaNode root;

    /// <param name="isLegacy">Resolves references against the document, ignoring embedded ids. Some stored schemas rely on this.</param>
    /// <exception cref="JsonException">A reference cannot be resolved.</exception>
    public JsonScope(JsonElement main, IEnumerable<(string Name, JsonElement Schema)> references, bool isLegacy = false)
    {
        this.isLegacy = isLegacy;
        root = AddDocument(string.Empty, main);
        foreach ((string name, JsonElement schema) in references.Reverse().DistinctBy(static reference => reference.Name))
        {
            documents[name] = AddDocument(name, schema);
            byUri.TryAdd(Combine(root.Resource.BaseUri, name).AbsoluteUri, documents[name]);
        }

        ResolveReferences();
    }

    public JsonSubschema Root => new(root, DynamicScope.Empty.Enter(root.Resource));

    /// <summary>Compiles each distinct pattern once.</summary>
    public BoundedPattern Pattern(string text) => patterns.GetOrAdd(text, static pattern => new BoundedPattern(pattern));

    private static IEnumerable<SchemaNode> Subschemas(SchemaNode schema) =>
        schema.Members.SelectMany(static keyword =>
            keyword.Name switch
            {
                "items" when keyword.IsSchema => [keyword],
                "additionalProperties"
                or "additionalItems"
                or "propertyNames"
                or "not"
                or "if"
                or "then"
                or "else"
                or "contains"
                or "unevaluatedProperties"
                or "unevaluatedItems"
                or "contentSchema" => [keyword],
                "allOf"
                or "anyOf"
                or "oneOf"
                or "prefixItems"
                or "items"
                or "properties"
                or "patternProperties"
                or "$defs"
                or "definitions"
                or "dependentSchemas"
                or "dependencies" => keyword.Members,
                _ => [],
            }
        );

    private static Uri Combine(Uri baseUri, string relative) =>
        relative.Length == 0 ? baseUri
        : Uri.TryCreate(baseUri, relative, out Uri? combined) ? combined
        : new Uri(DefaultBase, Uri.EscapeDataString(relative));

    private static (string Address, string Fragment) Split(string reference) =>
        reference.Split('#', 2) is [string address, string fragment] ? (address, Uri.UnescapeDataString(fragment)) : (reference, "");

    /// <summary>Returns <c>$id</c>, or the <c>id</c> of draft 4.</summary>
    private static string IdOf(SchemaNode schema) => schema.GetString("$id") ?? schema.GetString("id") ?? string.Empty;

    private SchemaNode AddDocument(string name, JsonElement json)
    {
        SchemaNode document = new(json, null, name.Length > 0 ? name + "#" : name);
        Uri location = Combine(DefaultBase, name);
        Uri baseUri = Combine(location, Split(IdOf(document)).Address);
        document.Resource = new SchemaResource(this, document, baseUri, document.GetString("$schema") ?? string.Empty);
        byUri.TryAdd(location.AbsoluteUri, document);
        byUri.TryAdd(baseUri.AbsoluteUri, document);
        AddIdentifiers(document);
        return document;
    }

    private void AddIdentifiers(SchemaNode schema)
    {
        (string address, string fragment) = Split(IdOf(schema));
        if (address.Length > 0 && schema.Parent is not null)
        {
            AddEmbeddedResource(schema, Combine(schema.Resource.BaseUri, address));
        }

        SchemaResource resource = schema.Resource;
        string? dynamicAnchor = schema.GetString("$dynamicAnchor");
        foreach (string? anchor in (ReadOnlySpan<string?>)[fragment, schema.GetString("$anchor"), dynamicAnchor])
        {
            if (!string.IsNullOrEmpty(anchor))
            {
                resource.Anchors.TryAdd(anchor, schema);
            }
        }

        if (dynamicAnchor is not null || (schema == resource.Root && schema["$recursiveAnchor"]?.Value.ValueKind == JsonValueKind.True))
        {
            resource.DynamicAnchors.TryAdd(dynamicAnchor ?? SchemaResource.RecursiveAnchor, schema);
        }

        foreach (SchemaNode child in Subschemas(schema))
        {
            AddIdentifiers(child);
        }
    }

    private void AddEmbeddedResource(SchemaNode schema, Uri id)
    {
        SchemaResource embedded = new(this, schema, id, schema.GetString("$schema") ?? schema.Resource.Dialect);
        bool isIgnored =
            isLegacy
            || id.AbsoluteUri == schema.Resource.BaseUri.AbsoluteUri
            || (schema["$id"] is null && !embedded.Dialect.Contains("draft-04"))
            || (schema["$ref"] is not null && schema["$schema"] is null && embedded.IgnoresReferenceSiblings);
        schema.Resource = isIgnored ? schema.Resource : embedded;
        byUri.TryAdd(id.AbsoluteUri, schema);
    }

    private void ResolveReferences()
    {
        HashSet<SchemaNode> visited = [];
        Queue<SchemaNode> pending = new([root, .. documents.Values]);
        while (pending.TryDequeue(out SchemaNode? schema))
        {
            if (!visited.Add(schema))
            {
                continue;
            }

            JsonSubschema subschema = new(schema, null);
            List<SchemaNode> next = [schema.Resource.Root, .. subschema.IsOnlyReference ? [] : Subschemas(schema)];
            foreach (
                SchemaNode reference in JsonSubschema
                    .ReferenceKeywords.Where(name => subschema[name] is not null)
                    .Select(name => schema[name]!)
            )
            {
                reference.Target = Resolve(reference, out string problem);
                if (!isLegacy && reference.Target is not { IsSchema: true })
                {
                    throw new JsonException($"{reference.Pointer}: '{reference.Value}' {problem}");
                }

                next.Add(reference.Target ?? schema);
            }

            next.ForEach(pending.Enqueue);
        }
    }

    private SchemaNode? Resolve(SchemaNode reference, out string problem)
    {
        (string address, string fragment) = Split(reference.Value.ToString());
        if (FindResource(address, reference.Resource) is not { } start)
        {
            problem = "is not among the references of the schema; the registry fetches no remote schemas, so add it as a reference";
            return null;
        }

        string within = start.Parent is null ? string.Empty : $" within {start.Pointer}, which has its own $id";
        if (fragment.Length > 0 && fragment[0] != '/')
        {
            problem = $"cannot be resolved: there is no anchor '{fragment}'{within}";
            return start.Resource.Anchors.GetValueOrDefault(fragment);
        }

        problem = $"cannot be resolved to a schema{within}";
        return fragment
            .Split('/')
            .Skip(1)
            .Aggregate((SchemaNode?)start, static (at, name) => at?[name.Replace("~1", "/").Replace("~0", "~")]);
    }

    /// <summary>Registry clients name a reference by the text of its <c>$ref</c>, so a document also matches by that text.</summary>
    private SchemaNode? FindResource(string address, SchemaResource from)
    {
        if (address.Length == 0)
        {
            return from.Root;
        }

        string uri = Combine(from.BaseUri, address).AbsoluteUri;
        SchemaNode? named = documents.GetValueOrDefault(address);
        return (from.Root.Parent is null ? named : null)
            ?? documents.GetValueOrDefault(uri)
            ?? byUri.GetValueOrDefault(uri)
            ?? named
            ?? byUri.GetValueOrDefault(Combine(DefaultBase, address).AbsoluteUri)
            ?? (JsonDialects.FindMetaSchema(uri) is { } builtIn ? AddDocument(uri, builtIn) : null);
    }
}
