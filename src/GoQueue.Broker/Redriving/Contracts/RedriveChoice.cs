namespace GoQueue.Broker.Redriving;

/// <summary>Which dead letters are to be sent again, where and how fast, or to be done with for good. Everything that is given has to hold.</summary>
public sealed record RedriveChoice
{
    public const int MaxLetters = 1000;

    public const int UsualMaxRedrives = 3;

    /// <summary>Exactly this, as far as lists of reasons show one.</summary>
    public string? Reason { get; init; }

    /// <summary>A part of it, in any case of letters.</summary>
    public string? ReasonPart { get; init; }

    /// <summary>That gave them up, as its tenant calls it.</summary>
    public string? Group { get; init; }

    public string? Key { get; init; }

    /// <summary>Only these.</summary>
    public IReadOnlyList<LetterPlace>? Letters { get; init; }

    /// <summary>By partition: what lies from there on stays. Of a plan always given.</summary>
    public IReadOnlyList<long>? Ends { get; init; }

    /// <summary>Null: each goes back to where it came from.</summary>
    public string? To { get; init; }

    /// <summary>They are sent nowhere: nobody gets them again. How often they were sent before does not count.</summary>
    public bool IsDiscard { get; init; }

    /// <summary>Letters a second at most.</summary>
    public double? Rate { get; init; }

    public long? Max { get; init; }

    /// <summary>A letter that was sent again so often before stays.</summary>
    public int MaxRedrives { get; init; } = UsualMaxRedrives;

    /// <summary>For people.</summary>
    public override string ToString()
    {
        string[] parts =
        [
            .. Reason is null ? Array.Empty<string>() : [Reason.Length == 0 ? "without a reason" : $"reason: {Reason}"],
            .. ReasonPart is null ? Array.Empty<string>() : [$"reason contains: {ReasonPart}"],
            .. Group is null ? Array.Empty<string>() : [$"group: {Group}"],
            .. Key is null ? Array.Empty<string>() : [$"key: {Key}"],
            .. Letters is null ? Array.Empty<string>() : [$"{Letters.Count} individual messages"],
        ];
        return parts.Length == 0 ? "all" : string.Join("; ", parts);
    }
}

/// <summary>Where a letter stands.</summary>
public readonly record struct LetterPlace(int Partition, long Offset);
