namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A document, or a subschema with its own <c>$id</c>. References and anchors inside a resource are relative to it.</summary>
internal sealed class SchemaResource(JsonScope scope, SchemaNode root, Uri baseUri, string dialect)
{
    /// <summary>The key in <see cref="DynamicAnchors"/> that represents <c>$recursiveAnchor</c>.</summary>
    public const string RecursiveAnchor = "";

    public JsonScope Scope { get; } = scope;

    public SchemaNode Root { get; } = root;

    public Uri BaseUri { get; } = baseUri;

    /// <summary>The applicable <c>$schema</c>, or an empty string.</summary>
    public string Dialect { get; } = dialect;

    /// <summary>Up to draft 7, the keywords next to a <c>$ref</c> are ignored.</summary>
    public bool IgnoresReferenceSiblings { get; } = !dialect.Contains("/2019-09/") && !dialect.Contains("/2020-12/");

    public Dictionary<string, SchemaNode> Anchors { get; } = [];

    public Dictionary<string, SchemaNode> DynamicAnchors { get; } = [];
}
