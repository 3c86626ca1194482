namespace GoQueue.Metadata.Groups.Filters;

internal enum FilterType
{
    Error,
    Null,
    Bool,
    Int,
    String,
}

/// <summary>The result of a filter expression. The default value is CEL's evaluation error.</summary>
internal readonly ref struct FilterValue(FilterType type, long number, ReadOnlySpan<byte> bytes)
{
    public FilterType Type { get; } = type;

    public long Number { get; } = number;

    /// <summary>Strings are compared as bytes. For valid UTF-8, that equals CEL's order by code point.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public bool IsTrue => Type == FilterType.Bool && Number != 0;

    public bool IsError => Type == FilterType.Error;

    public static FilterValue Of(bool value) => new(FilterType.Bool, value ? 1 : 0, default);

    public static FilterValue Of(ReadOnlySpan<byte> text, bool isNull) => new(isNull ? FilterType.Null : FilterType.String, 0, text);

    /// <summary>Orders values by type and then by content.</summary>
    public int CompareTo(FilterValue other) =>
        Type != other.Type ? Type - other.Type
        : Type == FilterType.String ? Bytes.SequenceCompareTo(other.Bytes)
        : Number.CompareTo(other.Number);
}
