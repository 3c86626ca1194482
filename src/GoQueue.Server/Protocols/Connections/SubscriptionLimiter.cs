using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Limits concurrent subscriptions per client, so that one client cannot exhaust threads and buffers. A client is identified by its user,
/// or else its address. Thread-safe; locks when a subscription starts or ends.
/// </summary>
internal sealed class SubscriptionLimiter(GrpcLimits limits)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> byClient = new(StringComparer.Ordinal);

    /// <summary>Reserves a slot. Dispose the result when the subscription ends.</summary>
    /// <exception cref="global::Grpc.Core.RpcException">The client has reached its limit.</exception>
    public IDisposable Enter(HttpContext http)
    {
        string name = ClientConnection.UserOf(http) ?? http.Connection.RemoteIpAddress?.ToString() ?? string.Empty;
        string client = $"{http.Caller().Tenant}/{name}";
        lock (gate)
        {
            int count = byClient.GetValueOrDefault(client);
            int most = limits.MaxSubscriptionsPerClient;
            if (most > 0 && count >= most)
            {
                throw GrpcErrors.Of(
                    ErrorCode.Overloaded,
                    $"{name} has {count} open subscriptions on this node, the limit set by grpc.max-subscriptions-per-client; close "
                        + "subscriptions, or use a consumer group"
                );
            }

            byClient[client] = count + 1;
        }

        ClientConnection? connection = http.Features.Get<ClientConnection>();
        connection?.SubscriptionBegan();
        return new Place(this, client, connection);
    }

    private void Leave(string client)
    {
        lock (gate)
        {
            int left = byClient[client] - 1;
            if (left == 0)
            {
                byClient.Remove(client);
            }
            else
            {
                byClient[client] = left;
            }
        }
    }

    private sealed class Place(SubscriptionLimiter limiter, string client, ClientConnection? connection) : IDisposable
    {
        private int isLeft;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref isLeft, 1) == 0)
            {
                connection?.SubscriptionEnded();
                limiter.Leave(client);
            }
        }
    }
}
