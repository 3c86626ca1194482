namespace GoQueue.Core;

/// <summary>
/// The permanent id of a topic, which is used in directory names. A topic that is re-created with the same name gets a new id.
/// </summary>
public readonly record struct TopicId(Guid Value) : IComparable<TopicId>
{
    public int CompareTo(TopicId other) => Value.CompareTo(other.Value);

    /// <summary>32 lower-case hexadecimal digits.</summary>
    public override string ToString() => Value.ToString("N");

    public static bool TryParse(string? text, out TopicId id)
    {
        bool parsed = Guid.TryParseExact(text, "N", out Guid value);
        id = new TopicId(value);
        return parsed;
    }
}
