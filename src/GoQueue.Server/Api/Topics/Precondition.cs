using GoQueue.Core;
using Microsoft.Net.Http.Headers;

namespace GoQueue.Server.Api.Topics;

/// <summary>The versions of a topic that a change may be based on: those in If-Match (RFC 9110), or the one in the body. Null: any.</summary>
internal sealed record Precondition(IReadOnlyList<long>? Versions)
{
    private const int MostVersions = 16;

    /// <summary>From If-Match (<c>"12"</c>, several of them, or <c>*</c> for whatever there is) and from the body; both must agree. Codes: InvalidArgument.</summary>
    public static Result<Precondition> Read(HttpRequest request, long? inBody)
    {
        IReadOnlyList<long>? asked = inBody is { } one ? [one] : null;
        if (request.Headers.IfMatch.Count == 0 || request.Headers.IfMatch == "*")
        {
            return new Precondition(asked);
        }

        if (!EntityTagHeaderValue.TryParseStrictList(request.Headers.IfMatch, out IList<EntityTagHeaderValue>? tags) || tags.Count > MostVersions)
        {
            return new Error(ErrorCode.InvalidArgument,
                $"If-Match must be an ETag (a version in quotes) or a list of at most {MostVersions} ETags");
        }

        // A weak tag matches nothing here, and one that is no version is of no topic.
        long[] versions = [.. tags.Where(tag => !tag.IsWeak && long.TryParse(tag.Tag.AsSpan().Trim('"'), out _)).Select(tag => long.Parse(tag.Tag.AsSpan().Trim('"')))];
        return inBody is { } other && !versions.Contains(other)
            ? new Error(ErrorCode.InvalidArgument, $"If-Match specifies {request.Headers.IfMatch}, but expectedVersion specifies {other}")
            : new Precondition(asked ?? versions);
    }

    /// <summary>Makes the change on the first of the versions that the topic has.</summary>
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
