using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Metadata.Groups.Filters;

/// <summary>
/// A consumer group's filter: a subset of CEL over the key, headers and priority of a message (docs/reference/filters.md). Immutable and
/// thread-safe. Evaluation does not allocate.
/// </summary>
public sealed class GroupFilter
{
    public const int MaxBytes = 4096;
    public const int MaxDepth = 16;
    public const int MaxConditions = 64;

    /// <summary>Limits the argument of <c>contains</c>, because the worst case of a search is the product of both lengths.</summary>
    public const int MaxSubstringBytes = 256;

    private readonly FilterNode root;

    private GroupFilter(string text, FilterNode root) => (Text, this.root) = (text, root);

    public string Text { get; }

    /// <summary>Parses and type-checks a filter. Errors: InvalidConfiguration, with the position of the first problem.</summary>
    public static Result<GroupFilter> Parse(string text)
    {
        if (text.Length > MaxBytes || System.Text.Encoding.UTF8.GetByteCount(text) > MaxBytes)
        {
            return new Error(ErrorCode.InvalidConfiguration, $"the filter is longer than the limit of {MaxBytes} bytes");
        }

        FilterLexer tokens = new(text);
        FilterNode root = new FilterParser(tokens).Parse();
        return tokens.Problem is { } problem ? new Error(ErrorCode.InvalidConfiguration, problem) : new GroupFilter(text, root);
    }

    /// <summary>Returns the filter for a batch. A redrive reaches its group whatever the group's filter has become.</summary>
    public static GroupFilter? ForBatch(ReadOnlySpan<byte> batch, GroupFilter? filter) =>
        filter is null || new RecordBatchHeader(batch).IsControl || TargetedBatch.GroupOf(batch) is not null ? null : filter;

    /// <summary>Returns whether the filter evaluates to true. An evaluation error, such as a missing header, is not a match.</summary>
    public bool Matches(in Record record, PriorityLane priority) => root.Evaluate(record, priority).IsTrue;
}
