using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Encoding;

/// <summary>Schemas and subjects in commands and snapshots (docs/internals/formats/metadata-commands.md, metadata-snapshot.md).</summary>
internal static class SchemaFields
{
    private const int MaxBytesPerCharacter = 3; // UTF-8 bytes per UTF-16 code unit.
    private const int SmallestReference = 4 + 4 + 4;
    private const int SmallestSchema = 4 + 16 + 1 + 4 + 4;
    private const int SmallestSubject = 4 + 1 + 1 + 8 + 4;
    private const int VersionSize = 4 + 4 + 1;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Writes arbitrary text as an int32 byte length followed by UTF-8.</summary>
    public static void WriteText(this IBufferWriter<byte> to, string text)
    {
        to.WriteInt32(Utf8.GetByteCount(text));
        Utf8.GetBytes(text, to);
    }

    public static string ReadText(this ref FieldReader from, int maxLength)
    {
        try
        {
            string text = Utf8.GetString(from.ReadBlob(maxLength * MaxBytesPerCharacter));
            if (text.Length <= maxLength)
            {
                return text;
            }
        }
        catch (DecoderFallbackException)
        {
            // Invalid UTF-8 breaks the reader, like text that is too long.
        }

        from.Break();
        return string.Empty;
    }

    public static void WriteRegistration(this IBufferWriter<byte> to, RegisterSchemaCommand register)
    {
        to.WriteText(register.Subject);
        to.WriteInt64(register.ExpectedRevision);
        to.WriteInt32(register.BypassesIdCounter ? ~register.Id : register.Id);
        to.WriteInt32(register.SubjectVersion);
        to.WriteSchema(register.Fingerprint, register.Type, register.Text, register.References);
    }

    public static RegisterSchemaCommand ReadRegistration(this ref FieldReader from)
    {
        string subject = from.ReadText(SubjectName.MaxLength);
        long expected = from.ReadInt64();
        int id = from.ReadInt32();
        int version = from.ReadInt32();
        return new RegisterSchemaCommand(
            subject,
            expected,
            from.ReadGuid(),
            (SchemaType)from.ReadByte(),
            from.ReadText(SchemaImage.MaxTextLength),
            from.ReadReferences()
        )
        {
            Id = id < 0 ? ~id : id,
            BypassesIdCounter = id < 0,
            SubjectVersion = version,
        };
    }

    public static void WriteSchemas(this IBufferWriter<byte> to, SchemaRegistry registry)
    {
        to.WriteByte((byte)registry.Compatibility);
        to.WriteByte((byte)registry.Mode);
        to.WriteInt32(registry.NextId);
        to.WriteInt32(registry.SchemaCount);
        foreach (SchemaImage schema in registry.Schemas)
        {
            to.WriteInt32(schema.Id);
            to.WriteSchema(schema.Fingerprint, schema.Type, schema.Text, schema.References);
        }

        to.WriteInt32(registry.SubjectCount);
        foreach (SubjectImage subject in registry.All)
        {
            to.WriteText(subject.Name);
            to.WriteByte((byte)(subject.Compatibility ?? 0));
            to.WriteByte((byte)(subject.Mode ?? 0));
            to.WriteInt64(subject.Revision);
            to.WriteInt32(subject.Versions.Count);
            foreach (SubjectVersion version in subject.Versions)
            {
                to.WriteInt32(version.Version);
                to.WriteInt32(version.SchemaId);
                to.WriteBoolean(version.IsDeleted);
            }
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static SchemaRegistry? ReadSchemas(this ref FieldReader from, long imageVersion)
    {
        CompatibilityLevel level = (CompatibilityLevel)from.ReadByte();
        SchemaMode mode = (SchemaMode)from.ReadByte();
        int nextId = from.ReadInt32();
        SchemaRegistry registry = SchemaRegistry.Empty;
        int lastId = 0;
        int schemas = from.ReadCount(SmallestSchema, SchemaRegistry.MaxSchemas);
        for (int i = 0; i < schemas; i++)
        {
            SchemaImage schema = new()
            {
                Id = from.ReadInt32(),
                Fingerprint = from.ReadGuid(),
                Type = (SchemaType)from.ReadByte(),
                Text = from.ReadText(SchemaImage.MaxTextLength),
                References = from.ReadReferences(),
            };
            bool isFine =
                !from.IsBroken
                && schema.Id > lastId
                && SchemaImage.CheckFields(schema.Fingerprint, schema.Type, schema.Text, schema.References) is null
                && !registry.TryGetSchema(schema.Fingerprint, out _);
            if (!isFine)
            {
                return null;
            }

            lastId = schema.Id;
            registry = registry.With(schema);
        }

        HashSet<int> used = [];
        string previous = string.Empty;
        int subjects = from.ReadCount(SmallestSubject, SchemaRegistry.MaxSubjects);
        for (int i = 0; i < subjects; i++)
        {
            SubjectImage? subject = ReadSubject(ref from, registry, used);
            if (
                subject is null
                || subject.Revision < 1
                || subject.Revision > imageVersion
                || string.CompareOrdinal(previous, subject.Name) >= 0
            )
            {
                return null;
            }

            previous = subject.Name;
            registry = registry.With(subject);
        }

        bool isWhole =
            !from.IsBroken
            && Enum.IsDefined(level)
            && Enum.IsDefined(mode)
            && nextId >= registry.NextId
            && used.Count == registry.SchemaCount;
        return isWhole ? registry.With(level, mode, nextId) : null;
    }

    private static SubjectImage? ReadSubject(ref FieldReader from, SchemaRegistry registry, HashSet<int> used)
    {
        string name = from.ReadText(SubjectName.MaxLength);
        CompatibilityLevel level = (CompatibilityLevel)from.ReadByte();
        SchemaMode mode = (SchemaMode)from.ReadByte();
        long revision = from.ReadInt64();
        SubjectVersion[] versions = new SubjectVersion[from.ReadCount(VersionSize, SchemaRegistry.MaxVersions)];
        int last = 0;
        for (int i = 0; i < versions.Length; i++)
        {
            versions[i] = new SubjectVersion(from.ReadInt32(), from.ReadInt32(), from.ReadBoolean());
            if (versions[i].Version <= last || !registry.TryGetSchema(versions[i].SchemaId, out _))
            {
                return null;
            }

            last = versions[i].Version;
            used.Add(versions[i].SchemaId);
        }

        SubjectImage subject = new()
        {
            Name = name,
            Versions = versions,
            Compatibility = level == 0 ? null : level,
            Mode = mode == 0 ? null : mode,
            Revision = revision,
        };
        bool isFine =
            !from.IsBroken
            && SubjectName.Validate(name) is null
            && (level == 0 || Enum.IsDefined(level))
            && (mode == 0 || (Enum.IsDefined(mode) && mode != SchemaMode.ReadOnlyOverride));
        return isFine && subject.IsNeeded ? subject : null;
    }

    private static void WriteSchema(
        this IBufferWriter<byte> to,
        Guid fingerprint,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference> references
    )
    {
        to.WriteGuid(fingerprint);
        to.WriteByte((byte)type);
        to.WriteText(text);
        to.WriteInt32(references.Count);
        foreach (SchemaReference reference in references)
        {
            to.WriteText(reference.Name);
            to.WriteText(reference.Subject);
            to.WriteInt32(reference.Version);
        }
    }

    private static SchemaReference[] ReadReferences(this ref FieldReader from)
    {
        SchemaReference[] references = new SchemaReference[from.ReadCount(SmallestReference, SchemaImage.MaxReferences)];
        for (int i = 0; i < references.Length; i++)
        {
            references[i] = new SchemaReference(
                from.ReadText(SchemaImage.MaxReferenceLength),
                from.ReadText(SubjectName.MaxLength),
                from.ReadInt32()
            );
        }

        return references;
    }
}
