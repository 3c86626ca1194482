using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using GoQueue.Core;

namespace GoQueue.Schemas;

/// <summary>A schema that was understood. Immutable; any thread may use it.</summary>
public abstract class SchemaDocument
{
    private readonly long lengthWithReferences;

    /// <param name="text">To be kept and shown.</param>
    /// <param name="canonical">The same for texts that differ only in how they are laid out.</param>
    private protected SchemaDocument(SchemaSource source, string text, string canonical)
    {
        Type = source.Type;
        Text = text;
        lengthWithReferences = text.Length + source.Closure().Sum(static reference => (long)reference.Source.Text.Length);
        StringBuilder identity = new($"{(int)source.Type}\n{canonical}");
        foreach (ReferencedSchema reference in source.References)
        {
            identity.Append('\0').Append(reference.Reference.Name).Append('\0').Append(reference.Reference.Subject).Append('\0').Append(reference.Reference.Version);
        }

        Fingerprint = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(identity.ToString())).AsSpan(0, 16), bigEndian: true);
    }

    public SchemaType Type { get; }

    public string Text { get; }

    /// <summary>The same for the same schema with the same references, wherever it is computed.</summary>
    public Guid Fingerprint { get; }

    /// <summary>In the form that programs rather than people read; the text where there is no other.</summary>
    public virtual string Serialized => Text;

    /// <summary>Why this schema cannot read some of what is written with another one, at most <see cref="Findings.MaxCount"/> reasons; empty when it can read all (S1).</summary>
    public IReadOnlyList<string> WhyCannotRead(SchemaDocument writer)
    {
        try
        {
            return writer.Type != Type ? [$"the writer's schema type is {writer.Type}, but the reader expects {Type}"]
                : [.. Findings.Of(lengthWithReferences + writer.lengthWithReferences, findings => Compare(writer, findings)).Distinct().Take(Findings.MaxCount)];
        }
        catch (RegexMatchTimeoutException late)
        {
            return [$"the pattern {late.Pattern} takes too long; simplify it"];
        }
        catch (JsonException invalid)
        {
            return [$"the schemas cannot be compared: {invalid.Message}"];
        }
    }

    /// <summary>Null when the payload fits; else what does not, which is good until the next check of this thread. Never throws, and its work is bounded, whatever the bytes are.</summary>
    /// <param name="isFramed">The payload follows a <see cref="SchemaFrame"/>, where Protobuf names the message type first.</param>
    public PayloadCheck? WhyNot(ReadOnlySpan<byte> payload, bool isFramed)
    {
        PayloadCheck check = PayloadCheck.Begin(payload.Length);
        return Fits(payload, isFramed, check) && !check.HasGivenUp ? null : check;
    }

    /// <summary>The payload, which fits, as JSON.</summary>
    public abstract string ToJson(ReadOnlyMemory<byte> payload, bool isFramed);

    /// <summary>
    /// Returns the name that subject name strategies use: the full name of the Avro type or of the payload's Protobuf message type, or
    /// the title of a JSON schema. Null if there is none. Does not allocate.
    /// </summary>
    public abstract string? RecordName(ReadOnlySpan<byte> payload, bool isFramed);

    private protected abstract bool Fits(ReadOnlySpan<byte> payload, bool isFramed, PayloadCheck check);

    private protected abstract IReadOnlyList<string> Compare(SchemaDocument writer, Findings findings);
}
