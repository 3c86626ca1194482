using Google.Protobuf.Reflection;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>The message types of a schema and of what it imports, with their fields by number.</summary>
internal sealed class ProtoModel
{
    private readonly Dictionary<string, ProtoMessage> messages = [];
    private readonly Dictionary<string, IReadOnlyDictionary<int, string>> enums = [];

    private ProtoModel() { }

    /// <summary>The schema's own top-level messages, in declaration order.</summary>
    public IReadOnlyList<ProtoMessage> Roots { get; private set; } = [];

    /// <summary>The schema's own messages, including nested ones.</summary>
    public IEnumerable<ProtoMessage> Own => Roots.SelectMany(WithNested);

    public static ProtoModel Of(IEnumerable<FileDescriptorProto> files, FileDescriptorProto main)
    {
        ProtoModel model = new();
        foreach (FileDescriptorProto file in files)
        {
            string package = file.Package.Length > 0 ? "." + file.Package : string.Empty;
            model.Add(file.EnumTypes, package);
            ProtoMessage[] roots = [.. file.MessageTypes.Select(type => model.Add(type, package, package))];
            model.Roots = file == main ? roots : model.Roots;
        }

        foreach (ProtoMessage message in model.messages.Values)
        {
            message.Link(model);
        }

        return model;
    }

    public ProtoMessage? Message(string name) => messages.GetValueOrDefault(name);

    public IReadOnlyDictionary<int, string>? Enum(string name) => enums.GetValueOrDefault(name);

    private static IEnumerable<ProtoMessage> WithNested(ProtoMessage message) => message.Nested.SelectMany(WithNested).Prepend(message);

    private ProtoMessage Add(DescriptorProto type, string scope, string package)
    {
        string name = $"{scope}.{type.Name}";
        Add(type.EnumTypes, name);
        return messages[name] = new ProtoMessage(
            name,
            name[package.Length..],
            type,
            [.. type.NestedTypes.Select(inner => Add(inner, name, package))]
        );
    }

    private void Add(IEnumerable<EnumDescriptorProto> types, string scope)
    {
        foreach (EnumDescriptorProto type in types)
        {
            enums[$"{scope}.{type.Name}"] = type
                .Values.GroupBy(static value => value.Number)
                .ToDictionary(static same => same.Key, static same => same.First().Name);
        }
    }
}

internal sealed class ProtoMessage(string name, string localName, DescriptorProto type, IReadOnlyList<ProtoMessage> nested)
{
    /// <summary>The fully qualified name, with a leading dot.</summary>
    public string Name { get; } = name;

    /// <summary>The name without the package.</summary>
    public string LocalName { get; } = localName;

    public IReadOnlyList<ProtoMessage> Nested { get; } = nested;

    /// <summary>The nested types that a message index can select. Map entries are not counted.</summary>
    public IReadOnlyList<ProtoMessage> Indexed { get; } = [.. nested.Where(static inner => !inner.IsMapEntry)];

    /// <summary>The full name without the leading dot.</summary>
    public string RecordName { get; } = name[1..];

    /// <summary>Whether this is the key-value entry of a map, which is encoded as a list of entries.</summary>
    public bool IsMapEntry { get; } = type.Options?.MapEntry == true;

    public IReadOnlyDictionary<int, ProtoField> Fields { get; private set; } = new Dictionary<int, ProtoField>();

    public int RequiredCount { get; } = type.Fields.Count(static field => field.label == FieldDescriptorProto.Label.LabelRequired);

    public void Link(ProtoModel model) =>
        Fields = type.Fields.ToDictionary(
            static field => field.Number,
            field => new ProtoField(
                field.Name,
                field.Number,
                field.type,
                field.label == FieldDescriptorProto.Label.LabelRepeated,
                field.label == FieldDescriptorProto.Label.LabelRequired,
                field.ShouldSerializeOneofIndex() && !field.Proto3Optional ? type.OneofDecls[field.OneofIndex].Name : null,
                field.type is Kind.TypeMessage or Kind.TypeGroup ? model.Message(field.TypeName) : null,
                field.type == Kind.TypeEnum ? model.Enum(field.TypeName) : null
            )
        );
}

/// <param name="OneOf">The oneof that contains the field, or null.</param>
internal sealed record ProtoField(
    string Name,
    int Number,
    Kind Kind,
    bool IsRepeated,
    bool IsRequired,
    string? OneOf,
    ProtoMessage? Message,
    IReadOnlyDictionary<int, string>? Enum
);
