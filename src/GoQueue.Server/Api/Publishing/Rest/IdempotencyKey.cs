using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Rest.Json;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// Handles the optionally quoted <c>Idempotency-Key</c> header: the ID of a single message, or the ID prefix for a batch.
/// </summary>
internal static class IdempotencyKey
{
    private const string Name = "Idempotency-Key";

    /// <summary>Returns the key, or null if the header is absent.</summary>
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

    /// <summary>Sets a message's ID from the key.</summary>
    /// <param name="index">The message's index in a batch request; null for a single publish.</param>
    /// <exception cref="RequestRejectedException">The message already has a different ID.</exception>
    public static void Apply(string key, int? index, ref ParsedMessage message, ReadOnlySpan<byte> body, ByteArena arena)
    {
        string id = index is null ? key : $"{key}/{index}";
        if (RecordId.Check(id, out byte[] bytes) is { } bad)
        {
            throw new RequestRejectedException(bad.Code, $"{Name}, with the index of the message appended: {bad.Detail}");
        }

        if (message.Id is { } own && !own.Of(body, arena).SequenceEqual(bytes))
        {
            throw new RequestRejectedException(
                ErrorCode.InvalidArgument,
                $"{Name} gives the message the id '{id}', but its messageId is '{Encoding.UTF8.GetString(own.Of(body, arena))}': omit "
                    + "one of them"
            );
        }

        bytes.CopyTo(arena.Reserve(bytes.Length));
        message.Id = arena.Commit(bytes.Length);
    }
}
