using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>Lists client connections for REST and gRPC, as protobuf messages.</summary>
internal sealed class ConnectionAdmin(ServerOptions options, OpenConnections connections)
{
    public const int MaxLimit = 10_000;

    private const int DefaultLimit = 1000;

    /// <summary>Codes: InvalidArgument.</summary>
    public Result<V1.ListConnectionsResponse> List(V1.ListConnectionsRequest request, HttpContext http)
    {
        if (request.Limit is < 0 or > MaxLimit)
        {
            return new Error(ErrorCode.InvalidArgument, $"limit must be 0 to {MaxLimit}, not {request.Limit}");
        }

        IReadOnlyList<ClientConnection> open = ForeignNames.For(http) is null
            ? connections.List()
            : [.. connections.List().Where(static connection => connection.Tenant == TenantName.Default)];
        V1.ListConnectionsResponse response = new() { Node = options.NodeId.Value, Total = open.Count };
        response.Connections.AddRange(open.Take(request.Limit == 0 ? DefaultLimit : request.Limit).Select(ToWire));
        return response;
    }

    private static V1.ClientConnection ToWire(ClientConnection connection)
    {
        V1.ClientConnection response = new()
        {
            Listener = connection.Listener switch
            {
                ListenerKind.Http => V1.ConnectionListener.Http,
                ListenerKind.Grpc => V1.ConnectionListener.Grpc,
                ListenerKind.Kafka => V1.ConnectionListener.Kafka,
                ListenerKind.Sqs => V1.ConnectionListener.Sqs,
                _ => V1.ConnectionListener.Metrics,
            },
            Address = connection.Remote?.ToString() ?? string.Empty,
            SinceMs = connection.Since.ToUnixTimeMilliseconds(),
            Requests = connection.Requests,
            Subscriptions = connection.Subscriptions,
        };
        if (connection.Client is { } client)
        {
            response.Client = client;
        }

        if (connection.User is { } user)
        {
            response.User = user;
        }

        if (connection.Traffic is { } traffic)
        {
            response.ReceivedBytes = traffic.Received;
            response.SentBytes = traffic.Acknowledged;
        }

        return response;
    }
}
