using System.Globalization;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Browsing;

/// <summary>The start position, filter and time budget of a topic search.</summary>
internal sealed record BrowseQuery
{
    public const int DefaultLimit = 50;
    public const int MaxLimit = 500;
    public const int DefaultValueLimit = 1024;
    public const int MaxValueLimit = 1 << 20;
    public const int DefaultBudget = 2000;
    public const int MaxBudget = 10_000;

    /// <summary>The maximum total size of the values in one response.</summary>
    private const int MaxResponseBytes = 8 << 20;

    private static readonly string[] Known =
    [
        "order",
        "partition",
        "offset",
        "fromTime",
        "key",
        "header",
        "text",
        "limit",
        "valueLimit",
        "budgetMs",
        "cursor",
        "isolation",
    ];

    public bool IsNewestFirst { get; private init; }

    public int? Partition { get; private init; }

    public Offset? Offset { get; private init; }

    public UnixMillis? Time { get; private init; }

    public required MessageFilter Filter { get; init; }

    public int Limit { get; private init; }

    public int ValueLimit { get; private init; }

    public TimeSpan Budget { get; private init; }

    public string? Cursor { get; private init; }

    public bool MayReadUncommitted { get; private init; }

    public static Result<BrowseQuery> Read(IQueryCollection parameters)
    {
        QueryReader query = new(parameters, Known);
        string order = query.Keyword("order") ?? "newest";
        if (order is not ("newest" or "oldest"))
        {
            query.Refuse("order", "newest or oldest");
        }

        string? offset = query.Text("offset");
        if (
            offset is not null
            && (
                !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out _)
                || !query.Has("partition")
                || query.Has("fromTime")
            )
        )
        {
            query.Refuse("offset", "an integer of 0 or more, with a partition and without fromTime");
        }

        string? isolation = query.Keyword("isolation");
        if (isolation is not (null or "committed" or "uncommitted"))
        {
            query.Refuse("isolation", "committed or uncommitted");
        }

        int valueLimit = query.Number("valueLimit", DefaultValueLimit, 0, MaxValueLimit);
        BrowseQuery browse = new()
        {
            IsNewestFirst = order == "newest",
            Partition = query.Has("partition") ? query.Number("partition", 0, 0, int.MaxValue) : null,
            Offset = query.Error is null && offset is not null ? new Offset(long.Parse(offset, CultureInfo.InvariantCulture)) : null,
            Time = query.Time("fromTime"),
            Filter = MessageFilter.Of(
                MessageFilter.BytesOf(query.Text("key")),
                query.Text("header"),
                MessageFilter.BytesOf(query.Text("text"))
            ),
            Limit = LimitOf(query.Number("limit", DefaultLimit, 1, MaxLimit), valueLimit),
            ValueLimit = valueLimit,
            Budget = TimeSpan.FromMilliseconds(query.Number("budgetMs", DefaultBudget, 10, MaxBudget)),
            Cursor = query.Text("cursor"),
            MayReadUncommitted = isolation == "uncommitted",
        };
        return query.Error is { } error ? error : browse;
    }

    /// <summary>Builds a query from a gRPC request, with the same limits as REST. Zero or absent fields use the defaults.</summary>
    public static Result<BrowseQuery> Of(V1.SearchMessagesRequest request)
    {
        int valueLimit = request.HasValueLimit ? request.ValueLimit : DefaultValueLimit;
        string? wrong =
            request.Limit is < 0 or > MaxLimit ? $"limit is {request.Limit}: use 1 to {MaxLimit}, or 0 for {DefaultLimit}"
            : valueLimit is < 0 or > MaxValueLimit ? $"value_limit is {valueLimit}: use 0 to {MaxValueLimit}"
            : request.BudgetMs is < 0 or > MaxBudget ? $"budget_ms is {request.BudgetMs}: use 1 to {MaxBudget}, or 0 for {DefaultBudget}"
            : request.HasOffset && (request.Offset < 0 || !request.HasPartition || request.HasFromTimeMs)
                ? "offset must be 0 or more, requires a partition, and cannot be combined with from_time_ms"
            : request.HasPartition && request.Partition < 0 ? $"partition {request.Partition} does not exist"
            : request.HasFromTimeMs && request.FromTimeMs < 0 ? "from_time_ms must be milliseconds since 1970"
            : null;
        if (wrong is not null)
        {
            return new Error(ErrorCode.InvalidArgument, wrong);
        }

        return new BrowseQuery
        {
            IsNewestFirst = !request.OldestFirst,
            Partition = request.HasPartition ? request.Partition : null,
            Offset = request.HasOffset ? new Offset(request.Offset) : null,
            Time = request.HasFromTimeMs ? new UnixMillis(request.FromTimeMs) : null,
            Filter = MessageFilter.Of(
                request.HasKey ? request.Key.ToByteArray() : null,
                request.HasHeader ? request.Header : null,
                request.HasText ? request.Text.ToByteArray() : null
            ),
            Limit = LimitOf(request.Limit == 0 ? DefaultLimit : request.Limit, valueLimit),
            ValueLimit = valueLimit,
            Budget = TimeSpan.FromMilliseconds(request.BudgetMs == 0 ? DefaultBudget : request.BudgetMs),
            Cursor = request.Cursor.Length == 0 ? null : request.Cursor,
            MayReadUncommitted = request.Isolation == V1.Isolation.Uncommitted,
        };
    }

    private static int LimitOf(int asked, int valueLimit) => Math.Min(asked, Math.Max(1, MaxResponseBytes / Math.Max(1, valueLimit)));
}
