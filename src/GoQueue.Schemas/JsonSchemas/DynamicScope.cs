namespace GoQueue.Schemas.JsonSchemas;

/// <summary>The resources on the evaluation path that determine the targets of dynamic references, innermost first.</summary>
internal sealed record DynamicScope(SchemaResource? Resource, DynamicScope? Outer, int Depth)
{
    private const int MaxDepth = 16;

    public static DynamicScope Empty { get; } = new(null, null, 0);

    /// <summary>Returns the outermost schema that has the dynamic anchor.</summary>
    public SchemaNode? Find(string anchor) => Outer?.Find(anchor) ?? Resource?.DynamicAnchors.GetValueOrDefault(anchor);

    /// <summary>A resource that defines no new anchor is left out, so recursive schemas have a finite number of scopes.</summary>
    /// <exception cref="NotSupportedException">The scope is too deep to be resolved in advance.</exception>
    public DynamicScope Enter(SchemaResource resource) =>
        resource.DynamicAnchors.Keys.All(anchor => Find(anchor) is not null) ? this
        : Depth < MaxDepth ? new DynamicScope(resource, this, Depth + 1)
        : throw new NotSupportedException($"dynamic anchors are nested more than {MaxDepth} levels deep");
}
