using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Constraints on an object. Properties usually arrive in schema order, so each lookup starts after the previous match.</summary>
internal sealed class ObjectRules
{
    private readonly Dictionary<string, int> places = [];
    private readonly List<PropertyRule> properties = [];
    private int requiredCount;

    public IReadOnlyList<(BoundedPattern Pattern, JsonRule Rule)> Patterns { get; init; } = [];

    /// <summary>The rule for properties not matched by a name or pattern; null allows any.</summary>
    public JsonRule? Others { get; init; }

    public JsonRule? Names { get; init; }

    public long? MinProperties { get; init; }

    public long? MaxProperties { get; init; }

    /// <summary>Rules that apply to the whole object when a given property is present.</summary>
    public IReadOnlyList<(string Property, JsonRule Rule)> WhenPresent { get; init; } = [];

    public void Add(string name, JsonRule? rule)
    {
        PropertyRule property = Find(name);
        property.Rule = rule;
        property.IsNamed = true;
    }

    public void Require(string name)
    {
        PropertyRule property = Find(name);
        if (property.Required < 0)
        {
            property.Required = requiredCount++;
        }
    }

    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        Utf8JsonReader whole = reader;
        Span<ulong> seen = requiredCount <= 256 ? stackalloc ulong[4] : new ulong[(requiredCount + 63) / 64];
        seen.Clear();
        int count = 0;
        int next = 0;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            int place = Find(ref reader, next);
            PropertyRule? property = place < 0 ? null : properties[place];
            next = place + 1;
            count++;
            if (property is { Required: >= 0 and var bit })
            {
                seen[bit >> 6] |= 1UL << (bit & 63);
            }

            if (!CheckProperty(ref reader, property, check))
            {
                return false;
            }
        }

        return (HaveAll(seen) || check.Fail($"the property '{FirstMissing(seen)}' is missing"))
            && (count >= MinProperties.GetValueOrDefault() || check.Fail($"{count} properties, at least {MinProperties} expected"))
            && (MaxProperties is null || count <= MaxProperties || check.Fail($"{count} properties, at most {MaxProperties} expected"))
            && (WhenPresent.Count == 0 || CheckPresent(whole, check));
    }

    /// <summary>Validates one property. The reader starts on the name and ends on the value's last token.</summary>
    private bool CheckProperty(ref Utf8JsonReader reader, PropertyRule? property, PayloadCheck check)
    {
        if (property is { IsNamed: true } && Patterns.Count == 0 && Names is null)
        {
            reader.Read();
            return (property.Rule is null ? reader.TrySkip() : property.Rule.Check(ref reader, check)) || check.At(property.Name);
        }

        return CheckUnnamed(ref reader, property, check);
    }

    private bool CheckUnnamed(ref Utf8JsonReader reader, PropertyRule? property, PayloadCheck check)
    {
        Utf8JsonReader name = reader;
        bool isCovered = property is { IsNamed: true };
        reader.Read();
        if (Names is not null && !CheckName(name.GetString()!, check))
        {
            return check.At(name.GetString()!);
        }

        foreach ((BoundedPattern pattern, JsonRule rule) in Patterns)
        {
            bool matches;
            try
            {
                matches = pattern.Matches(ref name, check);
            }
            catch (RegexMatchTimeoutException)
            {
                return check.Abort($"the pattern {pattern.Text} takes too long to match a property name; simplify the pattern");
            }

            if (matches)
            {
                isCovered = true;
                Utf8JsonReader again = reader;
                if (!rule.Check(ref again, check))
                {
                    return check.At(name.GetString()!);
                }
            }
        }

        JsonRule? last =
            property is { IsNamed: true } ? property.Rule
            : isCovered ? null
            : Others;
        return last is null ? reader.TrySkip()
            : last.IsForbidden ? check.Fail($"the property '{name.GetString()}' is not allowed")
            : last.Check(ref reader, check) || check.At(name.GetString()!);
    }

    private bool CheckName(string name, PayloadCheck check)
    {
        Utf8JsonReader quoted = new(JsonSerializer.SerializeToUtf8Bytes(name));
        quoted.Read();
        return Names!.Check(ref quoted, check);
    }

    /// <summary>Returns whether a keyword of this schema evaluates the property.</summary>
    public bool Covers(string name, PayloadCheck check) =>
        Others is not null
        || (places.TryGetValue(name, out int place) && properties[place].IsNamed)
        || Patterns.Any(entry => entry.Pattern.Matches(name, check));

    /// <summary>Returns the <see cref="WhenPresent"/> rules whose property is present.</summary>
    public List<JsonRule> Present(Utf8JsonReader whole, PayloadCheck check)
    {
        List<JsonRule> present = [];
        foreach ((string name, JsonRule rule) in WhenPresent)
        {
            if (Has(whole, name, check))
            {
                present.Add(rule);
            }
        }

        return present;
    }

    private bool CheckPresent(Utf8JsonReader whole, PayloadCheck check)
    {
        foreach ((string name, JsonRule rule) in WhenPresent)
        {
            Utf8JsonReader again = whole;
            if (Has(whole, name, check) && !rule.Check(ref again, check))
            {
                return false;
            }
        }

        return true;
    }

    private static bool Has(Utf8JsonReader whole, string name, PayloadCheck check)
    {
        while (!check.IsAborted && whole.Read() && whole.TokenType != JsonTokenType.EndObject)
        {
            if (whole.ValueTextEquals(name))
            {
                return true;
            }

            long start = whole.TokenStartIndex;
            whole.Read();
            whole.TrySkip();
            check.Spend((whole.BytesConsumed / PayloadCheck.BytesPerStep) - (start / PayloadCheck.BytesPerStep));
        }

        return false;
    }

    private int Find(ref Utf8JsonReader reader, int next)
    {
        if (next < properties.Count && !reader.ValueIsEscaped && reader.ValueSpan.SequenceEqual(properties[next].Utf8Name))
        {
            return next;
        }

        Span<char> name = stackalloc char[256];
        return reader.ValueSpan.Length > name.Length ? places.GetValueOrDefault(reader.GetString()!, -1)
            : places.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name[..reader.CopyString(name)], out int place) ? place
            : -1;
    }

    private PropertyRule Find(string name)
    {
        if (!places.TryGetValue(name, out int place))
        {
            places.Add(name, place = properties.Count);
            properties.Add(new PropertyRule(name));
        }

        return properties[place];
    }

    private bool HaveAll(ReadOnlySpan<ulong> seen)
    {
        int count = 0;
        foreach (ulong bits in seen)
        {
            count += BitOperations.PopCount(bits);
        }

        return count == requiredCount;
    }

    private string FirstMissing(ReadOnlySpan<ulong> seen)
    {
        foreach (PropertyRule property in properties)
        {
            if (property.Required >= 0 && (seen[property.Required >> 6] & (1UL << (property.Required & 63))) == 0)
            {
                return property.Name;
            }
        }

        return string.Empty;
    }

    private sealed class PropertyRule(string name)
    {
        public string Name { get; } = name;

        public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(name);

        public JsonRule? Rule { get; set; }

        /// <summary>Whether the name is listed in <c>properties</c>, and not only in <c>required</c>.</summary>
        public bool IsNamed { get; set; }

        /// <summary>The index among the required properties; -1 if optional.</summary>
        public int Required { get; set; } = -1;
    }
}
