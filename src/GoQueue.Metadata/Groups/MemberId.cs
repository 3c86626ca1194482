using System.Globalization;
using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// The id of a group member. Its text includes part of the group id, so it is never reused, even by a later group with the same name.
/// </summary>
/// <param name="Number">The member number, which starts at 1 and increases within the group.</param>
public readonly record struct MemberId(GroupId Group, int Number) : IComparable<MemberId>
{
    private const int MarkLength = 6;
    private const string UuidMiddle = "00-0000-4000-8000-";
    private const int UuidDigits = 12;

    public int CompareTo(MemberId other) => (Group, Number).CompareTo((other.Group, other.Number));

    /// <summary>Formats the id as clients see it: <c>m-3-9f2c41</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"m-{Number}-{Mark(Group)}");

    /// <summary>Parses a member id. Returns false for any text that <see cref="ToString"/> does not produce for this group.</summary>
    public static bool TryParse(GroupId group, string? text, out MemberId id)
    {
        string[] parts = text is { Length: <= 32 } ? text.Split('-') : [];
        MemberId meant = new(
            group,
            parts.Length == 3 && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0
        );
        bool isId = meant.Number > 0 && meant.ToString() == text;
        id = isId ? meant : default;
        return isId;
    }

    /// <summary>Converts an id to the UUID that Kafka clients expect: <c>9f2c4100-0000-4000-8000-000000000003</c>.</summary>
    public static string ToUuid(string id) =>
        id.Split('-') is [_, string number, string mark] ? $"{mark}{UuidMiddle}{number.PadLeft(UuidDigits, '0')}" : id;

    /// <summary>
    /// Returns the id within the id of a classic Kafka member, which is the client id followed by the id or by its <see cref="ToUuid"/>.
    /// </summary>
    public static string WithoutClientId(string text)
    {
        int middle = text.Length - UuidDigits - UuidMiddle.Length;
        return middle >= MarkLength && text.AsSpan(middle).StartsWith(UuidMiddle, StringComparison.Ordinal)
            ? $"m-{text[^UuidDigits..].TrimStart('0')}-{text[(middle - MarkLength)..middle]}"
            : text[(text.LastIndexOf("-m-", StringComparison.Ordinal) + 1)..];
    }

    private static string Mark(GroupId group) => group.Value.ToString("N")[..MarkLength];
}
