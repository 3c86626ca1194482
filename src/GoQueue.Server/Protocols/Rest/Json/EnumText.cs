using System.Text.Json;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>Converts enum values to and from their kebab-case JSON names.</summary>
internal static class EnumText
{
    public static string Of<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>
    /// Parses an enum name. Returns null if the text is absent or invalid. For invalid text, adds an error with the allowed values to
    /// <paramref name="wrong"/>.
    /// </summary>
    public static T? Read<T>(string field, string? text, List<string> wrong)
        where T : struct, Enum
    {
        if (text is null)
        {
            return null;
        }

        foreach (T value in Enum.GetValues<T>())
        {
            if (text.Trim().Equals(Of(value), StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }
        }

        wrong.Add($"{field} '{StrictJson.Shorten(text)}': use {string.Join(" or ", Enum.GetValues<T>().Select(Of))}");
        return null;
    }
}
