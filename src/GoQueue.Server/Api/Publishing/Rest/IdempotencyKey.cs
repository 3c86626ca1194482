using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Rest.Json;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>The header <c>Idempotency-Key</c>: the id of the one message of a request, or what the ids of several begin with. In quotes or without.</summary>
internal static class IdempotencyKey
{
    private const string Name = "Idempotency-Key";

    /// <summary>Null without the header.</summary>
    public static Result<string?> Read(HttpRequest request)
    {
        if (!request.Headers.TryGetValue(Name, out StringValues values))
        {
            return (string?)null;
        }

        string key = values.ToString().Trim();
        key = key.Length > 1 && key[0] == '"' && key[^1] == '"' ? key[1..^1] : key;
        return values.Count > 1 ? new Error(ErrorCode.InvalidArgument, $"{Name} is specified {values.Count} times: specify it only once")
            : RecordId.Check(key, out _) is { } bad ? bad with { Detail = $"{Name}: {bad.Detail}" }
            : key;
    }

    /// <summary>Gives a message its id.</summary>
    /// <param name="index">Its place in a request for several messages; null in one for a single message.</param>
    /// <exception cref="RequestRefusedException">It has another one.</exception>
    public static void Apply(string key, int? index, ref ParsedMessage message, ReadOnlySpan<byte> body, ByteArena arena)
    {
        string id = index is null ? key : $"{key}/{index}";
        if (RecordId.Check(id, out byte[] bytes) is { } bad)
        {
            throw new RequestRefusedException(bad.Code, $"{Name}, with the index of the message appended: {bad.Detail}");
        }

        if (message.Id is { } own && !own.Of(body, arena).SequenceEqual(bytes))
        {
            throw new RequestRefusedException(ErrorCode.InvalidArgument,
                $"{Name} gives the message the id '{id}', but its messageId is '{Encoding.UTF8.GetString(own.Of(body, arena))}': omit "
                + "one of them");
        }

        bytes.CopyTo(arena.Reserve(bytes.Length));
        message.Id = arena.Commit(bytes.Length);
    }
}
