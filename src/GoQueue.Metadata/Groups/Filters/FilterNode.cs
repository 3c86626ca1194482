using System.Buffers.Text;
using GoQueue.Core.Records;

namespace GoQueue.Metadata.Groups.Filters;

/// <summary>A type-checked filter expression. As in CEL, every operator except the logical ones propagates an operand's error.</summary>
internal abstract class FilterNode(FilterType type)
{
    /// <summary>The static type. A key or header has the type String but can evaluate to null.</summary>
    public FilterType Type => type;

    public abstract FilterValue Evaluate(in Record record, PriorityLane priority);

    internal sealed class Literal(FilterType type, long number = 0, byte[]? bytes = null) : FilterNode(type)
    {
        public FilterValue Value => new(Type, number, bytes);

        public override FilterValue Evaluate(in Record record, PriorityLane priority) => Value;
    }

    internal sealed class Key() : FilterNode(FilterType.String)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority) => FilterValue.Of(record.Key, record.KeyIsNull);
    }

    internal sealed class Priority() : FilterNode(FilterType.String)
    {
        public static ReadOnlySpan<byte> NameOf(PriorityLane priority) =>
            priority switch
            {
                PriorityLane.Critical => "critical"u8,
                PriorityLane.High => "high"u8,
                PriorityLane.Low => "low"u8,
                PriorityLane.Background => "background"u8,
                _ => "normal"u8,
            };

        public override FilterValue Evaluate(in Record record, PriorityLane priority) => FilterValue.Of(NameOf(priority), isNull: false);
    }

    internal sealed class Header(byte[] name) : FilterNode(FilterType.String)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority) =>
            record.Headers.TryGetLast(name, out RecordHeaderView header) ? FilterValue.Of(header.Value, header.ValueIsNull) : default;
    }

    internal sealed class Has(Header header) : FilterNode(FilterType.Bool)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority) =>
            FilterValue.Of(!header.Evaluate(record, priority).IsError);
    }

    internal sealed class ToInt(FilterNode operand) : FilterNode(FilterType.Int)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority)
        {
            ReadOnlySpan<byte> text = operand.Evaluate(record, priority).Bytes;
            return Utf8Parser.TryParse(text, out long number, out int length) && length == text.Length
                ? new FilterValue(FilterType.Int, number, default)
                : default;
        }
    }

    internal sealed class Not(FilterNode operand) : FilterNode(FilterType.Bool)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority) =>
            operand.Evaluate(record, priority) is { IsError: false } value ? FilterValue.Of(!value.IsTrue) : default;
    }

    /// <param name="decisive">The operand value that decides the result despite errors: true for OR, false for AND.</param>
    internal sealed class Logical(FilterNode[] operands, bool decisive) : FilterNode(FilterType.Bool)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority)
        {
            bool hasError = false;
            foreach (FilterNode operand in operands)
            {
                FilterValue value = operand.Evaluate(record, priority);
                hasError |= value.IsError;
                if (!value.IsError && value.IsTrue == decisive)
                {
                    return value;
                }
            }

            return hasError ? default : FilterValue.Of(!decisive);
        }
    }

    internal sealed class Comparison(FilterNode left, string symbol, FilterNode right) : FilterNode(FilterType.Bool)
    {
        private readonly bool ifLess = symbol is "<" or "<=" or "!=";
        private readonly bool ifEqual = symbol is "==" or "<=" or ">=";
        private readonly bool ifGreater = symbol is ">" or ">=" or "!=";

        public override FilterValue Evaluate(in Record record, PriorityLane priority)
        {
            FilterValue one = left.Evaluate(record, priority);
            FilterValue other = right.Evaluate(record, priority);
            bool ordersNull = ifLess != ifGreater && (one.Type == FilterType.Null || other.Type == FilterType.Null);
            return one.IsError || other.IsError || ordersNull
                ? default
                : FilterValue.Of(
                    one.CompareTo(other) switch
                    {
                        < 0 => ifLess,
                        0 => ifEqual,
                        _ => ifGreater,
                    }
                );
        }
    }

    internal sealed class InList(FilterNode operand, Literal[] sorted) : FilterNode(FilterType.Bool)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority)
        {
            FilterValue value = operand.Evaluate(record, priority);
            for (int low = 0, high = sorted.Length; low < high; )
            {
                int middle = (low + high) / 2;
                int order = value.CompareTo(sorted[middle].Value);
                if (order == 0)
                {
                    return FilterValue.Of(true);
                }

                (low, high) = order < 0 ? (low, middle) : (middle + 1, high);
            }

            return value.IsError ? default : FilterValue.Of(false);
        }
    }

    internal sealed class Substring(FilterNode operand, string method, byte[] part) : FilterNode(FilterType.Bool)
    {
        public override FilterValue Evaluate(in Record record, PriorityLane priority) =>
            operand.Evaluate(record, priority) is { Type: FilterType.String } text
                ? FilterValue.Of(
                    method switch
                    {
                        "startsWith" => text.Bytes.StartsWith(part),
                        "endsWith" => text.Bytes.EndsWith(part),
                        _ => text.Bytes.IndexOf(part) >= 0,
                    }
                )
                : default;
    }
}
