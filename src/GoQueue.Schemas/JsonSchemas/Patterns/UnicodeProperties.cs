using System.Globalization;

namespace GoQueue.Schemas.JsonSchemas.Patterns;

/// <summary>The Unicode properties that a pattern can name in a property escape.</summary>
internal static class UnicodeProperties
{
    /// <summary>The names of each general category, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[][] CategoryNames =
    [
        ["Lu", "Uppercase_Letter", "LC", "Cased_Letter"],
        ["Ll", "Lowercase_Letter", "LC", "Cased_Letter"],
        ["Lt", "Titlecase_Letter", "LC", "Cased_Letter"],
        ["Lm", "Modifier_Letter"],
        ["Lo", "Other_Letter"],
        ["Mn", "Nonspacing_Mark"],
        ["Mc", "Spacing_Mark"],
        ["Me", "Enclosing_Mark"],
        ["Nd", "Decimal_Number", "digit"],
        ["Nl", "Letter_Number"],
        ["No", "Other_Number"],
        ["Zs", "Space_Separator"],
        ["Zl", "Line_Separator"],
        ["Zp", "Paragraph_Separator"],
        ["Cc", "Control", "cntrl"],
        ["Cf", "Format"],
        ["Cs", "Surrogate"],
        ["Co", "Private_Use"],
        ["Pc", "Connector_Punctuation"],
        ["Pd", "Dash_Punctuation"],
        ["Ps", "Open_Punctuation"],
        ["Pe", "Close_Punctuation"],
        ["Pi", "Initial_Punctuation"],
        ["Pf", "Final_Punctuation"],
        ["Po", "Other_Punctuation"],
        ["Sm", "Math_Symbol"],
        ["Sc", "Currency_Symbol"],
        ["Sk", "Modifier_Symbol"],
        ["So", "Other_Symbol"],
        ["Cn", "Unassigned"],
    ];

    private static readonly string[][] GroupNames =
    [
        ["L", "Letter"],
        ["M", "Mark", "Combining_Mark"],
        ["N", "Number"],
        ["Z", "Separator"],
        ["C", "Other"],
        ["P", "Punctuation", "punct"],
        ["S", "Symbol"],
    ];

    private static readonly Dictionary<string, CodePointSet> Categories = ListCategoryRanges()
        .GroupBy(static entry => entry.Name, static entry => entry.Range)
        .ToDictionary(static group => group.Key, static group => new CodePointSet(group));

    /// <summary>Returns null for an unsupported property.</summary>
    public static CodePointSet? Find(string property) =>
        property.Split('=') switch
        {
            ["Script" or "sc", string script] => ScriptRanges(script) is { } ranges ? CodePointSet.Parse(ranges) : null,
            ["General_Category" or "gc", string category] => Categories.GetValueOrDefault(category),
            ["Any"] => CodePointSet.Parse("0-10FFFF"),
            ["ASCII"] => CodePointSet.Parse("0-7F"),
            ["ASCII_Hex_Digit" or "AHex"] => CodePointSet.Parse("30-39 41-46 61-66"),
            ["White_Space" or "space"] => CodePointSet.Parse("9-D 20 85 A0 1680 2000-200A 2028-2029 202F 205F 3000"),
            _ => Categories.GetValueOrDefault(property),
        };

    private static IEnumerable<(string Name, (int, int) Range)> ListCategoryRanges()
    {
        for (int next = 0; next <= CodePointSet.MaxCodePoint; )
        {
            int first = next;
            UnicodeCategory category = CharUnicodeInfo.GetUnicodeCategory(first);
            while (next <= CodePointSet.MaxCodePoint && CharUnicodeInfo.GetUnicodeCategory(next) == category)
            {
                next++;
            }

            string[] names = CategoryNames[(int)category];
            foreach (string name in names.Concat(GroupNames.Single(group => group[0][0] == names[0][0])))
            {
                yield return (name, (first, next - 1));
            }
        }
    }

    /// <summary>The most widely used scripts, as of Unicode 17.0. The runtime has no script data.</summary>
    private static string? ScriptRanges(string script) =>
        script switch
        {
            "Arabic" or "Arab" => "600-604 606-60B 60D-61A 61C-61E 620-63F 641-64A 656-66F 671-6DC 6DE-6FF 750-77F 870-891 897-8E1 "
                + "8E3-8FF FB50-FD3D FD40-FDCF FDF0-FDFF FE70-FE74 FE76-FEFC 10E60-10E7E 10EC2-10EC7 10ED0-10ED8 "
                + "10EFA-10EFF 1EE00-1EE03 1EE05-1EE1F 1EE21-1EE22 1EE24 1EE27 1EE29-1EE32 1EE34-1EE37 1EE39 1EE3B "
                + "1EE42 1EE47 1EE49 1EE4B 1EE4D-1EE4F 1EE51-1EE52 1EE54 1EE57 1EE59 1EE5B 1EE5D 1EE5F 1EE61-1EE62 "
                + "1EE64 1EE67-1EE6A 1EE6C-1EE72 1EE74-1EE77 1EE79-1EE7C 1EE7E 1EE80-1EE89 1EE8B-1EE9B 1EEA1-1EEA3 "
                + "1EEA5-1EEA9 1EEAB-1EEBB 1EEF0-1EEF1",
            "Cyrillic" or "Cyrl" => "400-484 487-52F 1C80-1C8A 1D2B 1D78 2DE0-2DFF A640-A69F FE2E-FE2F 1E030-1E06D 1E08F",
            "Devanagari" or "Deva" => "900-950 955-963 966-97F A8E0-A8FF 11B00-11B09",
            "Greek" or "Grek" => "370-373 375-377 37A-37D 37F 384 386 388-38A 38C 38E-3A1 3A3-3E1 3F0-3FF 1D26-1D2A 1D5D-1D61 "
                + "1D66-1D6A 1DBF 1F00-1F15 1F18-1F1D 1F20-1F45 1F48-1F4D 1F50-1F57 1F59 1F5B 1F5D 1F5F-1F7D 1F80-1FB4 "
                + "1FB6-1FC4 1FC6-1FD3 1FD6-1FDB 1FDD-1FEF 1FF2-1FF4 1FF6-1FFE 2126 AB65 10140-1018E 101A0 1D200-1D245",
            "Han" or "Hani" => "2E80-2E99 2E9B-2EF3 2F00-2FD5 3005 3007 3021-3029 3038-303B 3400-4DBF 4E00-9FFF F900-FA6D FA70-FAD9 "
                + "16FE2-16FE3 16FF0-16FF6 20000-2A6DF 2A700-2B81D 2B820-2CEAD 2CEB0-2EBE0 2EBF0-2EE5D 2F800-2FA1D "
                + "30000-3134A 31350-33479",
            "Hangul" or "Hang" => "1100-11FF 302E-302F 3131-318E 3200-321E 3260-327E A960-A97C AC00-D7A3 D7B0-D7C6 D7CB-D7FB FFA0-FFBE "
                + "FFC2-FFC7 FFCA-FFCF FFD2-FFD7 FFDA-FFDC",
            "Hebrew" or "Hebr" => "591-5C7 5D0-5EA 5EF-5F4 FB1D-FB36 FB38-FB3C FB3E FB40-FB41 FB43-FB44 FB46-FB4F",
            "Hiragana" or "Hira" => "3041-3096 309D-309F 1B001-1B11F 1B132 1B150-1B152 1F200",
            "Katakana" or "Kana" => "30A1-30FA 30FD-30FF 31F0-31FF 32D0-32FE 3300-3357 FF66-FF6F FF71-FF9D 1AFF0-1AFF3 1AFF5-1AFFB "
                + "1AFFD-1AFFE 1B000 1B120-1B122 1B155 1B164-1B167",
            "Latin" or "Latn" => "41-5A 61-7A AA BA C0-D6 D8-F6 F8-2B8 2E0-2E4 1D00-1D25 1D2C-1D5C 1D62-1D65 1D6B-1D77 1D79-1DBE "
                + "1E00-1EFF 2071 207F 2090-209C 212A-212B 2132 214E 2160-2188 2C60-2C7F A722-A787 A78B-A7DC A7F1-A7FF "
                + "AB30-AB5A AB5C-AB64 AB66-AB69 FB00-FB06 FF21-FF3A FF41-FF5A 10780-10785 10787-107B0 107B2-107BA "
                + "1DF00-1DF1E 1DF25-1DF2A",
            "Thai" => "E01-E3A E40-E5B",
            _ => null,
        };
}
