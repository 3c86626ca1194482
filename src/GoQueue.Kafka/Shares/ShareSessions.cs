using System.Collections.Concurrent;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// One connection's access to the node's share sessions. As in Kafka, a session belongs to a group and member, any connection can use it,
/// and it ends with the connection that opened it. A connection opens one session at a time. Not thread-safe.
/// </summary>
/// <param name="all">The sessions of all connections, by internal group name and member ID.</param>
internal sealed class ShareSessions(IKafkaBroker broker, ConcurrentDictionary<(string Group, string Member), ShareSession> all)
{
    private ShareSession? opened;

    /// <summary>Opens a session, or finds the request's session and advances its epoch.</summary>
    /// <param name="group">The internal group name.</param>
    public async ValueTask<(KafkaError Error, ShareSession? Session)> EnterAsync(ShareRequest request, string group)
    {
        if (request.Epoch != 0 || request.IsAcknowledgement)
        {
            return all.TryGetValue((group, request.Member), out ShareSession? known)
                ? (known.Advance(request.Epoch), known)
                : (KafkaError.ShareSessionNotFound, null);
        }

        await CloseAsync();
        opened = new ShareSession(broker, group, request.Member);
        while (!all.TryAdd(opened.Key, opened))
        {
            if (all.TryGetValue(opened.Key, out ShareSession? replaced))
            {
                await EndAsync(replaced);
            }
        }

        return (KafkaError.None, opened);
    }

    public ValueTask EndAsync(ShareSession session)
    {
        all.TryRemove(KeyValuePair.Create(session.Key, session));
        return session.EndAsync();
    }

    /// <summary>Ends the session that this connection has opened, if there is one.</summary>
    public ValueTask CloseAsync() => opened is null ? default : EndAsync(opened);
}
