using GoQueue.Metadata.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>A schema as a version of a subject.</summary>
public sealed record RegisteredSchema(string Subject, SubjectVersion Version, SchemaImage Schema);
