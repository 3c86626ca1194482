using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace GoQueue.Kafka.Generator;

/// <summary>Parses a schema file in the format described in README.md. Throws <see cref="SchemaException"/> on invalid input.</summary>
internal sealed class SchemaReader(string area)
{
    private static readonly char[] Blanks = [' '];

    private readonly Schema schema = new(area);
    private readonly List<(int Indent, List<Field> Fields)> open = []; // structs that may get further fields
    private Api? api;
    private string above = ""; // preceding comment lines
    private int number;

    public Schema Read(IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            number++;
            int sign = line.IndexOf('#');
            string comment = sign < 0 ? "" : line.Substring(sign + 1).Trim();
            string[] words = (sign < 0 ? line : line.Substring(0, sign)).Split(Blanks, StringSplitOptions.RemoveEmptyEntries);
            if (words.Length == 0)
            {
                above =
                    comment.Length == 0 ? ""
                    : above.Length == 0 ? comment
                    : above + " " + comment;
                continue;
            }

            int indent = line.Length - line.TrimStart().Length;
            if (indent == 0)
            {
                Begin(words);
            }
            else
            {
                Add(indent, words, comment);
            }

            above = "";
        }

        return schema;
    }

    private void Begin(string[] words)
    {
        open.Clear();
        switch (words[0])
        {
            case "api" when words.Length >= 4:
                api = new Api(words[1], Number(words[2]), Versions(words[3]), ValueOf(words, "flexible", -1), above);
                api.Announced = ValueOf(words, "announced", api.Versions.First);
                api.IsAudited = words.Contains("act");
                schema.Apis.Add(api);
                return;
            case "request" when words.Length == 1 && api is not null:
                Begin(new Message(api.Name + "Request", api.Comment, api.Versions, isRequest: true));
                return;
            case "response" when words.Length == 1 && api is not null:
                Begin(new Message(api.Name + "Response", "", api.Versions, isRequest: false));
                return;
            case "data" when words.Length == 3:
                Begin(new Message(words[1], above, Versions(words[2]), isRequest: false));
                return;
            default:
                throw Error($"'{words[0]}' begins nothing here");
        }
    }

    private void Begin(Message message)
    {
        schema.Messages.Add(message);
        open.Add((0, message.Fields));
    }

    private void Add(int indent, string[] words, string comment)
    {
        if (open.Count == 0 || words.Length < 2)
        {
            throw Error("a field has a name and a type, and stands below a message");
        }

        while (open.Count > 1 && open[open.Count - 1].Indent >= indent)
        {
            open.RemoveAt(open.Count - 1);
        }

        bool isArray = words[1].EndsWith("[]", StringComparison.Ordinal);
        Field field = new(words[0], isArray ? words[1].Substring(0, words[1].Length - 2) : words[1])
        {
            IsArray = isArray,
            Comment = comment,
        };
        for (int i = 2; i < words.Length; i++)
        {
            switch (words[i])
            {
                case "null":
                    field.Nullable = i + 1 < words.Length && IsVersions(words[i + 1]) ? Versions(words[++i]) : Range.All;
                    break;
                case "tag" when i + 1 < words.Length:
                    field.Tag = Number(words[++i]);
                    break;
                case "=" when i + 1 < words.Length:
                    field.Default = words[++i];
                    break;
                case var versions when i == 2 && IsVersions(versions):
                    field.Versions = Versions(versions);
                    break;
                default:
                    throw Error($"'{words[i]}' says nothing about a field");
            }
        }

        open[open.Count - 1].Fields.Add(field);
        open.Add((indent, field.Fields));
    }

    private static bool IsVersions(string word) => char.IsDigit(word[0]);

    /// <summary>Parses <c>3</c>, <c>3+</c> or <c>3-7</c>.</summary>
    private Range Versions(string word)
    {
        string[] ends = word.TrimEnd('+').Split('-');
        int first = Number(ends[0]);
        return new Range(
            first,
            word.EndsWith("+", StringComparison.Ordinal) ? int.MaxValue
                : ends.Length > 1 ? Number(ends[1])
                : first
        );
    }

    private int ValueOf(string[] words, string name, int missing)
    {
        int at = Array.IndexOf(words, name);
        return at < 0 || at + 1 == words.Length ? missing : Number(words[at + 1]);
    }

    private int Number(string word) =>
        int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int value) ? value : throw Error($"'{word}' is no number");

    private SchemaException Error(string reason) => new(number, reason);
}

public sealed class SchemaException(int line, string message) : Exception(message)
{
    /// <summary>The 1-based line number.</summary>
    public int Line { get; } = line;
}
