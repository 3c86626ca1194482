using System.Globalization;
using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Parses query parameters strictly, rejecting unknown, repeated and invalid ones. Keeps the first error.</summary>
internal sealed class QueryReader
{
    private readonly IQueryCollection query;

    public QueryReader(IQueryCollection query, IReadOnlyList<string> known)
    {
        this.query = query;
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in query)
        {
            // The collection ignores case, but the API is case-sensitive so that each name has one spelling.
            if (!known.Contains(name, StringComparer.Ordinal))
            {
                string hint = NearestName.Of(name, known) is { } nearest
                    ? $"; did you mean {nearest}?"
                    : $"; the valid parameters are {string.Join(", ", known)}";
                Fail($"unknown parameter '{Json.StrictJson.Shorten(name)}'{hint}");
            }
            else if (values.Count != 1)
            {
                Fail($"parameter {name} is given {values.Count} times");
            }
        }
    }

    public Error? Error { get; private set; }

    public bool Has(string name) => query.ContainsKey(name);

    /// <summary>Returns a parameter's value, or null if absent.</summary>
    public string? Text(string name) =>
        query.TryGetValue(name, out Microsoft.Extensions.Primitives.StringValues values) ? values.ToString() : null;

    /// <summary>Returns a case-insensitive value in lower case, or null if the parameter is absent.</summary>
    public string? Keyword(string name) => Text(name)?.Trim().ToLowerInvariant();

    public int Number(string name, int fallback, int least, int most)
    {
        if (Text(name) is not { } text)
        {
            return fallback;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value) && value >= least && value <= most)
        {
            return value;
        }

        Refuse(name, $"an integer from {least} to {most}");
        return fallback;
    }

    /// <summary>Parses a non-negative integer.</summary>
    public long NonNegativeInt64(string name, long fallback)
    {
        if (Text(name) is not { } text)
        {
            return fallback;
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long value))
        {
            return value;
        }

        Refuse(name, "an integer of 0 or more");
        return fallback;
    }

    /// <summary>Parses a boolean; false if absent.</summary>
    public bool Flag(string name)
    {
        string? text = Keyword(name);
        if (text is not (null or "true" or "false"))
        {
            Refuse(name, "true or false");
        }

        return text == "true";
    }

    /// <summary>Milliseconds since 1970, or an RFC 3339 instant.</summary>
    public UnixMillis? Time(string name)
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        if (TimeParser.Parse(text, out UnixMillis time) is not { } problem)
        {
            return time;
        }

        Fail($"parameter {name} {problem}");
        return null;
    }

    public void Refuse(string name, string allowed) =>
        Fail($"parameter {name} is '{Json.StrictJson.Shorten(Text(name) ?? string.Empty)}', expected {allowed}");

    private void Fail(string detail) => Error ??= new Error(ErrorCode.InvalidArgument, detail);
}
