namespace GoQueue.Client;

/// <summary>The position at which a consumer starts to read.</summary>
public readonly record struct StartPosition
{
    private StartPosition(StartKind kind, long value)
    {
        Kind = kind;
        Value = value;
    }

    /// <summary>The oldest retained message.</summary>
    public static StartPosition Earliest => new(StartKind.Earliest, 0);

    /// <summary>The first message published after reading starts.</summary>
    public static StartPosition Latest => new(StartKind.Latest, 0);

    /// <summary>The time of a position from <see cref="AtTime"/>; otherwise null.</summary>
    public DateTimeOffset? Time => Kind == StartKind.Time ? DateTimeOffset.FromUnixTimeMilliseconds(Value) : null;

    internal StartKind Kind { get; }

    /// <summary>The offset, or the time in Unix milliseconds.</summary>
    internal long Value { get; }

    /// <summary>The given offset, in every partition that has no start offset of its own.</summary>
    /// <param name="offset">0 or more.</param>
    public static StartPosition AtOffset(long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return new StartPosition(StartKind.Offset, offset);
    }

    /// <summary>The first message with a timestamp at or after the given time, or the end of the partition if there is none.</summary>
    public static StartPosition AtTime(DateTimeOffset time) => new(StartKind.Time, time.ToUnixTimeMilliseconds());
}

/// <summary>The kinds of <see cref="StartPosition"/>; its default value is the earliest.</summary>
internal enum StartKind
{
    Earliest,
    Latest,
    Offset,
    Time,
}
