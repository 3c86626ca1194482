using System.Net;
using System.Net.Sockets;
using GoQueue.Core.Text;
using GoQueue.Metadata.Tenants;
using GoQueue.Platform;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Authentication;

namespace GoQueue.Server.Security;

/// <summary>An open client connection, available to requests as a feature. Thread-safe.</summary>
internal sealed class ClientConnection(ListenerKind listener, EndPoint? remote, DateTimeOffset since, Socket? socket)
{
    private const int LongestClient = 200;

    private volatile KnownCaller? known;
    private int requests;
    private int subscriptions;

    /// <summary>Whether an HTTP request of this connection has waited for its turn.</summary>
    public bool IsPaced { get; set; }

    /// <summary>Whether the remote host is a trusted proxy, whose requests can belong to different clients.</summary>
    public bool IsProxy { get; init; }

    public ListenerKind Listener => listener;

    public EndPoint? Remote { get; } = remote;

    /// <summary>The remote IP address, or null if there is none.</summary>
    public IPAddress? Address { get; } =
        (remote as IPEndPoint)?.Address is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : (remote as IPEndPoint)?.Address;

    public DateTimeOffset Since => since;

    /// <summary>The user agent of the latest request; null before the first request.</summary>
    public string? Client
    {
        get => field is null ? null : Secrets.Redact(field);
        private set;
    }

    /// <summary>The authenticated user; null without authentication.</summary>
    public string? User { get; private set; }

    /// <summary>The tenant of <see cref="User"/>.</summary>
    public string Tenant { get; private set; } = TenantName.Default;

    /// <summary>The last successful authentication, cached to avoid verifying the same credential on every request.</summary>
    public KnownCaller? Known
    {
        get => known;
        set
        {
            known = value;
            Tenant = value?.Caller.Tenant ?? Tenant;
            User = value?.Caller.User is { Length: > 0 } user ? user : User; // Set now, because the first request may be an endless stream.
        }
    }

    /// <summary>The quota subjects charged for this connection. Empty before the first request, or if there are no quotas.</summary>
    public IReadOnlyList<QuotaSubject> Holders { get; set; } = [];

    /// <summary>Whether the connection counts toward a tenant's share of the node's connections.</summary>
    public bool IsInTenantShare { get; set; }

    /// <summary>The number of in-flight requests and streams.</summary>
    public int Requests => Volatile.Read(ref requests);

    /// <summary>The number of in-flight requests that are partition subscriptions.</summary>
    public int Subscriptions => Volatile.Read(ref subscriptions);

    /// <summary>The byte counters; null if the OS does not provide them or the connection is closed.</summary>
    public TrafficStats? Traffic => socket is null ? null : TrafficStats.Of(socket);

    public void RequestBegan(HttpContext request)
    {
        Interlocked.Increment(ref requests);
        string? name = request.Request.Headers.UserAgent;
        Client = name?.Length > LongestClient ? name[..LongestClient] : name;
    }

    public void RequestEnded(HttpContext request)
    {
        Tenant = request.Features.Get<Caller>() is { User.Length: > 0 } caller ? caller.Tenant : Tenant;
        User = UserOf(request) ?? User;
        Interlocked.Decrement(ref requests);
    }

    /// <summary>Returns the user of a request; null when authentication is off.</summary>
    public static string? UserOf(HttpContext request) => request.Features.Get<Caller>() is { User.Length: > 0 } caller ? caller.User : null;

    /// <summary>Closes the connection, so that the client fails its requests and connects again.</summary>
    public void Close()
    {
        try
        {
            // Without a reset, a client that is blocked by a full TCP window would wait until the kernel drops the connection.
            socket?.LingerState = new LingerOption(true, 0);
            socket?.Shutdown(SocketShutdown.Both);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }

    public void SubscriptionBegan() => Interlocked.Increment(ref subscriptions);

    public void SubscriptionEnded() => Interlocked.Decrement(ref subscriptions);
}
