namespace GoQueue.Core;

/// <summary>A reference to another schema.</summary>
/// <param name="Name">The name used in the schema text: an Avro name, the URI of a <c>$ref</c>, or the path of an <c>import</c>.</param>
public readonly record struct SchemaReference(string Name, string Subject, int Version);
