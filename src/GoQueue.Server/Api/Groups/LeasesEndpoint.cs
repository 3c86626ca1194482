using System.ComponentModel;
using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary><c>GET /v1/groups/{group}/leases</c>: the active leases, with their consumers and remaining time.</summary>
internal sealed class LeasesEndpoint(RestContext rest, BrokerPorts broker)
{
    private const int MaxLeases = 1000;

    public async Task HandleAsync(HttpContext context)
    {
        string name = RestContext.GroupOf(context);
        if (!(await broker.Api.Groups.DescribeAsync(name, context.RequestAborted)).TryGet(out GroupDescription? group, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        bool mayConsume = rest.Access.Decide(context.Caller(), AccessActions.Consume, ResourceKind.Group, name).IsAllowed;
        List<LeaseAnswer> leases = [];
        List<(string, PartitionIndex)> unavailable = [];
        foreach (
            GroupPartition partition in group.Partitions.Where(partition =>
                (partition.InFlight > 0 || partition.Error.Code != ErrorCode.None)
                && rest.Access.IsVisible(context, ResourceKind.Topic, partition.Topic)
                && !rest.Access.HidesLag(context.Caller(), name, partition.Topic)
            )
        )
        {
            Error failure = partition.Error;
            if (
                failure.Code == ErrorCode.None
                && leases.Count < MaxLeases
                && (
                    await broker.Api.Groups.DescribeMessagesAsync(
                        name,
                        partition.Partition,
                        Offset.Max(Offset.Zero, partition.Committed),
                        partition.End,
                        context.RequestAborted
                    )
                ).TryGet(out GroupMessages? messages, out failure)
            )
            {
                bool maySettle =
                    mayConsume
                    && rest.Access.Decide(context.Caller(), AccessActions.Consume, ResourceKind.Topic, partition.Topic).IsAllowed;
                leases.AddRange(
                    messages.InWork.Select(lease => new LeaseAnswer
                    {
                        Topic = context.ToExternal(partition.Topic),
                        Partition = partition.Partition.Partition.Value,
                        Offset = lease.Range.First.Value,
                        Messages = lease.Range.Count,
                        Consumer = lease.Consumer,
                        Attempt = lease.Attempt,
                        MsLeft = lease.MillisLeft < 0 ? null : lease.MillisLeft,
                        Receipt = maySettle
                            ? new Receipt(partition.Partition, lease.Range.First, (int)lease.Range.Count, lease.Delivery).ToString()
                            : null,
                    })
                );
            }
            else if (failure.Code != ErrorCode.None)
            {
                unavailable.Add((partition.Topic, partition.Partition.Partition));
            }
        }

        context.Response.Headers.CacheControl = "no-store";
        await JsonReply.SendAsync(
            context,
            StatusCodes.Status200OK,
            new LeasesAnswer { Leases = leases, Unavailable = UnavailablePartition.ListOf(context, unavailable) },
            static (json, in response) => JsonSerializer.Serialize(json, response, GroupJson.Strict.LeasesAnswer)
        );
    }
}

/// <summary>The response of GET /v1/groups/{group}/leases.</summary>
internal sealed record LeasesAnswer
{
    [Description("About the first 1000 of each partition.")]
    public required IReadOnlyList<LeaseAnswer> Leases { get; init; }

    [Description(UnavailablePartition.ListDescription)]
    public IReadOnlyList<UnavailablePartition>? Unavailable { get; init; }
}

/// <summary>Consecutive messages leased to one consumer.</summary>
internal sealed record LeaseAnswer
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    [Description("Offset of the first message.")]
    public required long Offset { get; init; }

    public required long Messages { get; init; }

    public required string Consumer { get; init; }

    [Description("1 for the first delivery.")]
    public required int Attempt { get; init; }

    [Description("Time until the lease expires. Absent if the lease lasts as long as the consumer owns the partition.")]
    public long? MsLeft { get; init; }

    [Description(
        "The consumer's receipt, shown to callers that may consume with the group. POST .../visibility with 0 releases the messages "
            + "for redelivery."
    )]
    public string? Receipt { get; init; }
}
