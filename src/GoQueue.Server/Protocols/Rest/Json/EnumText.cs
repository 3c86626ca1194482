using System.Text.Json;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>Enum values as JSON has them: in lower case, words joined by hyphens.</summary>
internal static class EnumText
{
    public static string Of<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>Null when there is no text, or one that names no value; then what is allowed is added to <paramref name="wrong"/>.</summary>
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
