using System.Globalization;
using GoQueue.Core;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// The filter and page of a topic or group listing. The token is the previous page's last name, so concurrent changes do not cause skipped
/// or duplicate entries.
/// </summary>
/// <param name="Size">The page size; null disables pagination.</param>
internal sealed record NamePage(string Prefix, string Search, int? Size, string After)
{
    public const int MaxSize = 1000;

    public static readonly string[] Parameters = ["prefix", "search", "pageSize", "pageToken"];

    public static NamePage Read(QueryReader query, int? usualSize) =>
        new(
            query.Text("prefix") ?? string.Empty,
            query.Text("search") ?? string.Empty,
            query.Has("pageSize") ? query.Number("pageSize", MaxSize, 1, MaxSize) : usualSize,
            query.Text("pageToken") ?? string.Empty
        );

    /// <summary>Builds a page from the fields of a gRPC request. Code: InvalidArgument.</summary>
    public static Result<NamePage> Of(string search, int? size, string after) =>
        size is < 1 or > MaxSize
            ? new Error(ErrorCode.InvalidArgument, $"the page size must be 1 to {MaxSize}, not {size}")
            : new NamePage(string.Empty, search, size, after);

    /// <summary>Whether the token is valid for a listing that is not sorted by name.</summary>
    public bool IsValidForRankOrder => After.Length == 0 || Place.TryRead(After, out _);

    public bool Matches(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.Contains(Search, StringComparison.OrdinalIgnoreCase);

    /// <param name="all">In ordinal order of their names.</param>
    /// <param name="rankOf">The sort key, descending, with ties ordered by name. Null sorts by name only.</param>
    public NamePageContent<T> Of<T>(HttpContext context, IEnumerable<T> all, Func<T, string> nameOf, Func<T, long>? rankOf = null)
    {
        Place after =
            rankOf is not null && Place.TryRead(After, out Place last) ? last : new Place(rankOf is null ? 0 : long.MaxValue, After);
        List<T> page = [];
        int total = 0;
        bool hasMore = false;
        foreach (T one in rankOf is null ? all : all.OrderByDescending(rankOf))
        {
            string name = context.ToExternal(nameOf(one));
            if (!Matches(name))
            {
                continue;
            }

            total++;
            if (new Place(rankOf?.Invoke(one) ?? 0, name).IsBehind(after))
            {
                hasMore = page.Count == Size;
                if (!hasMore)
                {
                    page.Add(one);
                }
            }
        }

        return new NamePageContent<T>(
            page,
            hasMore ? new Place(rankOf?.Invoke(page[^1]) ?? 0, context.ToExternal(nameOf(page[^1]))).ToToken(rankOf is not null) : null,
            total
        );
    }

    private readonly record struct Place(long Rank, string Name)
    {
        public bool IsBehind(in Place other) => Rank < other.Rank || (Rank == other.Rank && string.CompareOrdinal(Name, other.Name) > 0);

        public string ToToken(bool hasRank) => hasRank ? string.Create(CultureInfo.InvariantCulture, $"{Rank}:{Name}") : Name;

        public static bool TryRead(string token, out Place position)
        {
            int end = token.IndexOf(':', StringComparison.Ordinal);
            position =
                end > 0 && long.TryParse(token.AsSpan(0, end), NumberStyles.None, CultureInfo.InvariantCulture, out long rank)
                    ? new Place(rank, token[(end + 1)..])
                    : default;
            return position.Name is not null;
        }
    }
}

/// <param name="Next">The token of the next page; null when this is the last one.</param>
/// <param name="Total">The number of matches across all pages.</param>
internal sealed record NamePageContent<T>(IReadOnlyList<T> Page, string? Next, int Total);
