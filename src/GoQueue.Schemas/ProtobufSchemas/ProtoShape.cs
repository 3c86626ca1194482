namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>The dimensions of a <c>.proto</c> text that determine the cost of parsing it, measured in one pass.</summary>
/// <param name="Depth">The nesting depth. The parser is recursive, and a stack overflow would end the process.</param>
/// <param name="Width">
/// The most declarations in the file or in one message. The parser compares each name with all others of its scope, so a bounded width
/// makes its time linear in the length of the text. Enum values are not compared, and are not counted.
/// </param>
internal readonly record struct ProtoShape(int Depth, int Width)
{
    public static ProtoShape Of(string text)
    {
        (int depth, int deepest) = (0, 0);
        Scope file = new();
        int widest = 0;
        Stack<Scope?> scopes = new([file]);
        int keyword = -1; // the start of the current statement
        for (int i = 0; i < text.Length; i = Skip(text, i) + 1)
        {
            char c = text[i];
            keyword = keyword < 0 && char.IsAsciiLetter(c) ? i : keyword;
            depth += c switch
            {
                '{' or '[' or '(' or '<' => 1,
                '}' or ']' or ')' or '>' => -1,
                _ => 0,
            };
            deepest = Math.Max(deepest, depth);
            if (c is ';' or '{' && keyword >= 0 && scopes.Peek() is { } scope)
            {
                widest = Math.Max(widest, ++scope.Declarations);
            }

            if (c == '{')
            {
                // The fields of a oneof or an extension share the names of the enclosing scope.
                scopes.Push(
                    StartsWith(text, keyword, "enum") ? null
                    : StartsWith(text, keyword, "message") ? new Scope()
                    : scopes.Peek()
                );
            }
            else if (c == '}' && scopes.Count > 1)
            {
                scopes.Pop();
            }

            keyword = c is ';' or '{' or '}' ? -1 : keyword;
        }

        return new ProtoShape(deepest, widest);
    }

    private static bool StartsWith(string text, int at, string keyword) =>
        at >= 0 && text.AsSpan(at).StartsWith(keyword, StringComparison.Ordinal) && char.IsWhiteSpace(text[at + keyword.Length]);

    /// <summary>Returns the last index of the comment or string that starts here; for any other character, its own index.</summary>
    private static int Skip(string text, int i)
    {
        switch (text[i])
        {
            case '/' when text.AsSpan(i).StartsWith("//"):
                return text.IndexOf('\n', i) is >= 0 and var line ? line : text.Length;
            case '/' when text.AsSpan(i).StartsWith("/*"):
                return text.IndexOf("*/", i, StringComparison.Ordinal) is >= 0 and var end ? end + 1 : text.Length;
            case '"' or '\'':
                char quote = text[i++];
                for (; i < text.Length && text[i] != quote; i++)
                {
                    i += text[i] == '\\' ? 1 : 0;
                }

                return i;
            default:
                return i;
        }
    }

    private sealed class Scope
    {
        public int Declarations { get; set; }
    }
}
