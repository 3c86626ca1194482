using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A JSON value in a schema document, with constant-time access to its members. Read-only once its scope is open.</summary>
internal sealed class SchemaNode
{
    private const int MaxUnindexedMembers = 8;

    private readonly SchemaNode[] members;
    private readonly Dictionary<string, SchemaNode>? index;

    public SchemaNode(JsonElement value, SchemaNode? parent, string name)
    {
        Value = value;
        Parent = parent;
        Name = name;
        members = value.ValueKind switch
        {
            JsonValueKind.Object => [.. value.EnumerateObject().Select(property => new SchemaNode(property.Value, this, property.Name))],
            JsonValueKind.Array => [.. value.EnumerateArray().Select((item, i) => new SchemaNode(item, this, i.ToString()))],
            _ => [],
        };
        index = members.Length > MaxUnindexedMembers ? members.ToDictionary(static member => member.Name) : null;
    }

    public JsonElement Value { get; }

    public SchemaNode? Parent { get; }

    /// <summary>The property name or array index in the parent. For a root, the prefix of its pointers in error messages.</summary>
    public string Name { get; }

    public IReadOnlyList<SchemaNode> Members => members;

    public string Pointer => Parent is null ? Name : $"{Parent.Pointer}/{Name.Replace("~", "~0").Replace("/", "~1")}";

    public bool IsSchema => Value.ValueKind is JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False;

    /// <summary>The innermost resource that contains this node.</summary>
    public SchemaResource Resource
    {
        get => field ?? Parent!.Resource;
        set;
    }

    /// <summary>For the value of a reference keyword, the schema that it resolves to.</summary>
    public SchemaNode? Target { get; set; }

    public SchemaNode? this[string name]
    {
        get
        {
            if (index is not null)
            {
                return index.GetValueOrDefault(name);
            }

            foreach (SchemaNode member in members)
            {
                if (member.Name == name)
                {
                    return member;
                }
            }

            return null;
        }
    }

    /// <summary>Returns the value of a member, or null if the member is missing or not a string.</summary>
    public string? GetString(string name) => this[name]?.Value is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
}
