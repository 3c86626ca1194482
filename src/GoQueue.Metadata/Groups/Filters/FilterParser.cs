using GoQueue.Core.Records;

namespace GoQueue.Metadata.Groups.Filters;

/// <summary>A recursive-descent parser and type checker for filters, with CEL's precedence. It reports problems to the lexer.</summary>
/// <remarks>
/// <code>
/// or       = and { "||" and }
/// and      = relation { "&amp;&amp;" relation }
/// relation = unary [ comparator unary | "in" ( list | "headers" ) ]
/// unary    = "!" unary | primary [ "." method "(" string ")" ]
/// primary  = literal | "key" | "priority" | header | "has(" header ")" | "int(" or ")" | "(" or ")"
/// </code>
/// </remarks>
internal sealed class FilterParser(FilterLexer tokens)
{
    private static readonly FilterNode.Literal Invalid = new(FilterType.Error);

    private int depth;
    private int conditions;

    public FilterNode Parse()
    {
        tokens.Advance();
        int start = tokens.Position;
        Check(tokens.Token.Length > 0, start, "the filter is empty; to receive all messages, unset the filter");
        FilterNode root = ParseOr();
        if (tokens.Token.Length > 0)
        {
            tokens.FailExpecting("an operator or the end of the filter");
        }

        return AsCondition(start, root);
    }

    private FilterNode ParseOr() => ParseLogical("||", () => ParseLogical("&&", ParseRelation));

    private FilterNode ParseLogical(string symbol, Func<FilterNode> parseOperand)
    {
        List<(int Start, FilterNode Node)> operands = [(tokens.Position, parseOperand())];
        while (tokens.Accept(symbol))
        {
            Check(
                ++conditions < GroupFilter.MaxConditions,
                tokens.Position,
                $"a filter has at most {GroupFilter.MaxConditions} conditions"
            );
            operands.Add((tokens.Position, parseOperand()));
        }

        return operands.Count == 1
            ? operands[0].Node
            : new FilterNode.Logical([.. operands.Select(one => AsCondition(one.Start, one.Node))], decisive: symbol == "||");
    }

    private FilterNode ParseRelation()
    {
        int start = tokens.Position;
        FilterNode left = ParseUnary();
        if (tokens.Accept("in"))
        {
            return tokens.Accept("headers") ? new FilterNode.Has(new FilterNode.Header(AsString(start, left))) : ParseList(left);
        }

        string symbol = tokens.Token;
        if (symbol is not ("==" or "!=" or "<" or "<=" or ">" or ">="))
        {
            if (left.Type != FilterType.Bool && symbol is not (")" or ""))
            {
                tokens.FailExpecting("a comparison operator or 'in'");
            }

            return left;
        }

        tokens.Advance();
        int rightStart = tokens.Position;
        FilterNode right = ParseUnary();
        if (symbol is not ("==" or "!="))
        {
            Check(
                left is not FilterNode.Priority && right is not FilterNode.Priority,
                start,
                "priority is a name without an order; use priority in [\"critical\", \"high\"]"
            );
            Check(left.Type != FilterType.Null && right.Type != FilterType.Null, start, "compare null with == or !=");
        }

        CheckComparable(left, right, rightStart);
        CheckComparable(right, left, start);
        return new FilterNode.Comparison(left, symbol, right);
    }

    private FilterNode.InList ParseList(FilterNode operand)
    {
        List<FilterNode.Literal> items = [];
        tokens.Expect("[");
        while (tokens.Literal is { } item)
        {
            CheckComparable(operand, item, tokens.Position);
            items.Add(item);
            tokens.Advance();
            if (tokens.Token != "]" && !tokens.Accept(","))
            {
                tokens.FailExpecting("',' or ']'");
            }
        }

        if (!tokens.Accept("]"))
        {
            tokens.FailExpecting("a quoted string, a number or ']'");
        }

        items.Sort(static (one, other) => one.Value.CompareTo(other.Value));
        return new FilterNode.InList(operand, [.. items]);
    }

    private FilterNode ParseUnary()
    {
        if (tokens.Accept("!"))
        {
            return new FilterNode.Not(AsCondition(tokens.Position, ParseNested(ParseUnary)));
        }

        FilterNode operand = ParsePrimary();
        return tokens.Accept(".") ? ParseMethod(operand) : operand;
    }

    private FilterNode.Substring ParseMethod(FilterNode operand)
    {
        (string method, int start) = (tokens.Token, tokens.Position);
        Check(method != "matches", start, "regular expressions are not supported; use startsWith, endsWith or contains");
        Check(
            method is "startsWith" or "endsWith" or "contains",
            start,
            "expected startsWith, endsWith or contains; write a header name with a dot as headers[\"a.b\"]"
        );
        Check(operand.Type == FilterType.String, start, "this method applies only to strings");
        tokens.Advance();
        tokens.Expect("(");
        byte[] part = ParseString();
        Check(
            method != "contains" || part.Length <= GroupFilter.MaxSubstringBytes,
            start,
            $"the argument of contains has at most {GroupFilter.MaxSubstringBytes} bytes"
        );
        tokens.Expect(")");
        return new FilterNode.Substring(operand, method, part);
    }

    private FilterNode ParsePrimary()
    {
        (string token, int start, FilterNode.Literal? literal) = (tokens.Token, tokens.Position, tokens.Literal);
        if (token == "(")
        {
            return ParseParenthesized();
        }

        if (literal is null && !tokens.IsName)
        {
            tokens.FailExpecting("a field, a quoted string or a number");
        }

        Check(
            literal is not null || token is "key" or "priority" or "headers" or "has" or "int",
            start,
            "unknown field or function; a filter can use key, headers, priority, has() and int(), and strings need quotes"
        );
        tokens.Advance();
        switch (token)
        {
            case "key":
                return new FilterNode.Key();
            case "priority":
                return new FilterNode.Priority();
            case "headers":
                return ParseHeader();
            case "has":
                FilterNode.Header? header = ParseParenthesized() as FilterNode.Header;
                Check(header is not null, start, "has() takes a header, as in has(headers.region); for the key, use key != null");
                return header is null ? Invalid : new FilterNode.Has(header);
            case "int":
                FilterNode text = ParseParenthesized();
                Check(text is FilterNode.Header or FilterNode.Key, start, "int() takes the key or a header");
                return new FilterNode.ToInt(text);
            default:
                return literal ?? Invalid;
        }
    }

    private FilterNode.Header ParseHeader()
    {
        if (tokens.Accept("["))
        {
            FilterNode.Header indexed = new(ParseString());
            tokens.Expect("]");
            return indexed;
        }

        if (!tokens.Accept(".") || !tokens.IsName)
        {
            tokens.FailExpecting("a header name, as in headers.region or headers[\"content-type\"]");
        }

        FilterNode.Header selected = new(System.Text.Encoding.UTF8.GetBytes(tokens.Token));
        tokens.Advance();
        return selected;
    }

    private byte[] ParseString()
    {
        if (tokens.Literal is not { Type: FilterType.String } literal)
        {
            tokens.FailExpecting("a quoted string");
            return [];
        }

        tokens.Advance();
        return literal.Value.Bytes.ToArray();
    }

    private FilterNode ParseParenthesized()
    {
        tokens.Expect("(");
        FilterNode inner = ParseNested(ParseOr);
        tokens.Expect(")");
        return inner;
    }

    private FilterNode ParseNested(Func<FilterNode> parse)
    {
        Check(++depth <= GroupFilter.MaxDepth, tokens.Position, $"a filter has at most {GroupFilter.MaxDepth} levels of nesting");
        FilterNode inner = parse();
        depth--;
        return inner;
    }

    private FilterNode AsCondition(int start, FilterNode node)
    {
        Check(node.Type == FilterType.Bool, start, "expected a condition, such as headers.region == \"de\", but found a value");
        return node;
    }

    private byte[] AsString(int start, FilterNode node)
    {
        Check(node is FilterNode.Literal { Type: FilterType.String }, start, "expected a quoted header name");
        return (node as FilterNode.Literal ?? Invalid).Value.Bytes.ToArray();
    }

    /// <summary>Rejects comparisons that can never be true, because the group would skip every message.</summary>
    private void CheckComparable(FilterNode one, FilterNode other, int position)
    {
        if (one is FilterNode.Priority && other is FilterNode.Literal name)
        {
            Check(
                Enum.GetValues<PriorityLane>().Any(lane => FilterNode.Priority.NameOf(lane).SequenceEqual(name.Value.Bytes)),
                position,
                "the priorities are \"critical\", \"high\", \"normal\", \"low\" and \"background\""
            );
        }

        Check(
            one.Type == other.Type
                || (one.Type, other.Type) is (FilterType.String, FilterType.Null) or (FilterType.Null, FilterType.String),
            position,
            "the operands have different types; keys and headers are strings, so quote the value or convert the field with int()"
        );
    }

    private void Check(bool isValid, int position, string reason)
    {
        if (!isValid)
        {
            tokens.Fail(position, reason);
        }
    }
}
