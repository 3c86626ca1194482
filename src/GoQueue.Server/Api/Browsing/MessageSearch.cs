using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Reading.Grpc;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Grpc.Wire;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Implements <c>SearchMessages</c>, the gRPC form of the REST message search.</summary>
internal sealed class MessageSearch(ITopicRequests topics, TopicBrowser browser, QuotaGate quotas)
{
    public async ValueTask<Result<V1.SearchMessagesResponse>> HandleAsync(
        V1.SearchMessagesRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TopicImage topic = topics.Describe(request.Topic).OrThrowRpc();
        BrowseQuery query = BrowseQuery.Of(request).OrThrowRpc();
        BrowseResult found = (
            await browser.BrowseAsync(
                topic,
                query,
                (int partition, in Record record, PriorityLane lane) => Write(partition, record, lane, query.ValueLimit),
                cancellationToken
            )
        ).OrThrowRpc();
        await quotas.ChargeReadAsync(http, found.Page.Sum(static message => (long)message.Content.Length));
        V1.SearchMessagesResponse response = new()
        {
            Searched = found.Searched,
            Left = found.Left,
            Cursor = found.Cursor ?? string.Empty,
        };
        foreach (FoundMessage message in found.Page)
        {
            response.MergeFrom(new Google.Protobuf.CodedInputStream(message.Content));
        }

        response.Unread.AddRange(
            found.Unread.Select(unread => new V1.UnreadPartition
            {
                Partition = unread.Partition.Value,
                Detail = http.ToExternal(unread.Why).Detail,
            })
        );
        return response;
    }

    /// <summary>Encodes a record as field 1 of the response.</summary>
    private static byte[] Write(int partition, in Record record, PriorityLane lane, int valueLimit)
    {
        using MessageBuffer buffer = new();
        MessageEncoder.Append(buffer, 1, record, lane, partition, valueLimit);
        return buffer.Written.ToArray();
    }
}
