using GoQueue.Core;
using Microsoft.Net.Http.Headers;

namespace GoQueue.Server.Api.Topics;

/// <summary>The expected topic versions of a conditional change, from If-Match (RFC 9110) or the body. Null matches any version.</summary>
internal sealed record Precondition(IReadOnlyList<long>? Versions)
{
    private const int MaxVersions = 16;

    /// <summary>
    /// Parses If-Match (<c>"12"</c>, a list, or <c>*</c>) and the body's version, which must agree. Codes: InvalidArgument.
    /// </summary>
    public static Result<Precondition> Read(HttpRequest request, long? inBody)
    {
        IReadOnlyList<long>? asked = inBody is { } one ? [one] : null;
        if (request.Headers.IfMatch.Count == 0 || request.Headers.IfMatch == "*")
        {
            return new Precondition(asked);
        }

        if (
            !EntityTagHeaderValue.TryParseStrictList(request.Headers.IfMatch, out IList<EntityTagHeaderValue>? tags)
            || tags.Count > MaxVersions
        )
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"If-Match must be an ETag (a version in quotes) or a list of at most {MaxVersions} ETags"
            );
        }

        // Weak and non-numeric ETags never match.
        long[] versions =
        [
            .. tags.Where(tag => !tag.IsWeak && long.TryParse(tag.Tag.AsSpan().Trim('"'), out _))
                .Select(tag => long.Parse(tag.Tag.AsSpan().Trim('"'))),
        ];
        return inBody is { } other && !versions.Contains(other)
            ? new Error(ErrorCode.InvalidArgument, $"If-Match specifies {request.Headers.IfMatch}, but expectedVersion specifies {other}")
            : new Precondition(asked ?? versions);
    }

    /// <summary>Tries the change with each expected version until one matches.</summary>
    public async ValueTask<Result<T>> ChangeAsync<T>(Func<long?, ValueTask<Result<T>>> change)
    {
        if (Versions is null)
        {
            return await change(null);
        }

        Result<T> refused = new Error(ErrorCode.PreconditionFailed, "no ETag in If-Match is a topic version");
        foreach (long version in Versions)
        {
            refused = await change(version);
            if (refused.Error.Code != ErrorCode.PreconditionFailed)
            {
                return refused;
            }
        }

        return refused;
    }
}
