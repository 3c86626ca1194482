using System.Collections.Generic;

namespace GoQueue.Kafka.Generator;

/// <summary>A parsed schema file.</summary>
internal sealed class Schema(string area)
{
    /// <summary>The last segment of the generated namespace.</summary>
    public string Area { get; } = area;

    public List<Api> Apis { get; } = [];

    /// <summary>Requests, responses, and structures embedded in their byte fields.</summary>
    public List<Message> Messages { get; } = [];
}

/// <summary>A Kafka API and its supported versions.</summary>
internal sealed class Api(string name, int key, Range versions, int flexible, string comment)
{
    public string Name { get; } = name;

    public int Key { get; } = key;

    public Range Versions { get; } = versions;

    /// <summary>The first version with tagged fields and compact lengths; -1 for none.</summary>
    public int Flexible { get; } = flexible;

    public string Comment { get; } = comment;

    /// <summary>The oldest version advertised to clients.</summary>
    public int Announced { get; set; } = versions.First;

    /// <summary>Whether the API is an administrative operation that changes shared state.</summary>
    public bool IsAudited { get; set; }
}

/// <summary>A request, a response, or a structure embedded in a byte field.</summary>
internal sealed class Message(string name, string comment, Range versions, bool isRequest)
{
    public string Name { get; } = name;

    public string Comment { get; } = comment;

    public Range Versions { get; } = versions;

    public bool IsRequest { get; } = isRequest;

    public List<Field> Fields { get; } = [];
}

/// <summary>A message field, declared by one line of the schema.</summary>
internal sealed class Field(string name, string type)
{
    public string Name { get; } = name;

    /// <summary>A primitive type, or the name of a struct whose <see cref="Fields"/> are declared on the following lines.</summary>
    public string Type { get; } = type;

    public bool IsArray { get; set; }

    /// <summary>The versions that contain the field.</summary>
    public Range Versions { get; set; } = Range.All;

    /// <summary>The versions in which the field is nullable; null for none.</summary>
    public Range? Nullable { get; set; }

    /// <summary>The tag number; -1 for an untagged field.</summary>
    public int Tag { get; set; } = -1;

    /// <summary>The default value as a C# expression; null for zero or empty.</summary>
    public string? Default { get; set; }

    public string Comment { get; set; } = "";

    public List<Field> Fields { get; } = [];
}

/// <summary>An inclusive range of versions.</summary>
internal readonly struct Range(int first, int last)
{
    public static Range All { get; } = new(0, int.MaxValue);

    public int First { get; } = first;

    public int Last { get; } = last;
}
