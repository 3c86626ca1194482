using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Metadata.Schemas;
using GoQueue.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>A bounded LRU cache of parsed schemas by fingerprint, shared by compatibility checks and message validation.</summary>
internal sealed class SchemaDocuments
{
    private const int MaxCount = 1000;
    private const int MaxDepth = 100;
    private const long MaxTextLength = 16 << 20;

    private readonly ConcurrentDictionary<Guid, Entry> entries = [];
    private readonly Lock gate = new();
    private long textLength;
    private long uses;

    public int Count => entries.Count;

    /// <summary>Returns the parsed schema with its references resolved. Errors: InvalidSchema, UnknownSchema.</summary>
    public Result<SchemaDocument> Open(SchemaRegistry registry, SchemaImage schema)
    {
        if (entries.TryGetValue(schema.Fingerprint, out Entry? known))
        {
            known.LastUse = Interlocked.Increment(ref uses);
            return known.Document;
        }

        Result<SchemaDocument> parsed = Resolve(registry, schema.Type, schema.Text, schema.References)
            .TryGet(out SchemaSource? source, out Error error)
            ? SchemaParser.ParseStored(source)
            : error;
        if (parsed.IsOk)
        {
            Keep(schema.Fingerprint, parsed.Value);
        }

        return parsed;
    }

    /// <summary>Resolves a schema's references recursively. Errors: InvalidSchema.</summary>
    public static Result<SchemaSource> Resolve(
        SchemaRegistry registry,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference> references
    ) => Resolve(registry, type, text, references, [], depth: 0);

    /// <param name="known">Already resolved references. Without this cache, shared references would cause exponential work.</param>
    private static Result<SchemaSource> Resolve(
        SchemaRegistry registry,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference> references,
        Dictionary<(string Subject, int Version), SchemaSource> known,
        int depth
    )
    {
        if (depth > MaxDepth)
        {
            return new Error(ErrorCode.InvalidSchema, $"schema references are nested more than {MaxDepth} levels deep");
        }

        ReferencedSchema[] sources = new ReferencedSchema[references.Count];
        for (int i = 0; i < sources.Length; i++)
        {
            SchemaReference reference = references[i];
            if (
                !registry.TryGetSubject(reference.Subject, out SubjectImage? subject)
                || subject.Find(reference.Version) is not { } version
                || !registry.TryGetSchema(version.SchemaId, out SchemaImage? schema)
            )
            {
                return new Error(
                    ErrorCode.InvalidSchema,
                    $"the reference '{reference.Name}' points to version {reference.Version} of subject '{reference.Subject}', which "
                        + "does not exist; register it first"
                );
            }

            if (!known.TryGetValue((reference.Subject, reference.Version), out SchemaSource? source))
            {
                if (!Resolve(registry, schema.Type, schema.Text, schema.References, known, depth + 1).TryGet(out source, out Error error))
                {
                    return error;
                }

                known.Add((reference.Subject, reference.Version), source);
            }

            sources[i] = new ReferencedSchema(reference, source);
        }

        return new SchemaSource(type, text, sources);
    }

    private void Keep(Guid fingerprint, SchemaDocument document)
    {
        lock (gate)
        {
            if (!entries.TryAdd(fingerprint, new Entry(document) { LastUse = Interlocked.Increment(ref uses) }))
            {
                return;
            }

            textLength += document.Text.Length;
            while (entries.Count > 1 && (entries.Count > MaxCount || textLength > MaxTextLength))
            {
                KeyValuePair<Guid, Entry> oldest = entries.MinBy(static entry => entry.Value.LastUse);
                textLength -= entries.TryRemove(oldest.Key, out _) ? oldest.Value.Document.Text.Length : 0;
            }
        }
    }

    private sealed class Entry(SchemaDocument document)
    {
        public SchemaDocument Document { get; } = document;

        public long LastUse { get; set; }
    }
}
