using System.Net;
using System.Net.Sockets;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Authentication;

namespace GoQueue.Server.Security;

/// <summary>One open connection of a client. Requests find it among their features. Any thread.</summary>
internal sealed class ClientConnection(ListenerKind listener, EndPoint? remote, DateTimeOffset since, Socket? socket)
{
    private const int LongestClient = 200;

    private volatile KnownCaller? known;
    private int requests;
    private int subscriptions;

    public ListenerKind Listener => listener;

    public EndPoint? Remote { get; } = remote;

    /// <summary>Null for one that has none.</summary>
    public IPAddress? Address { get; } = (remote as IPEndPoint)?.Address is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : (remote as IPEndPoint)?.Address;

    public DateTimeOffset Since => since;

    /// <summary>How the client calls itself (user-agent), as its last request said; null before the first.</summary>
    public string? Client { get; private set; }

    /// <summary>Who it has shown to be; null without authentication.</summary>
    public string? User { get; private set; }

    /// <summary>The tenant of <see cref="User"/>.</summary>
    public string Tenant { get; private set; } = TenantName.Default;

    /// <summary>What it has proved last, so that the same credential is not checked for each request.</summary>
    public KnownCaller? Known
    {
        get => known;
        set
        {
            known = value;
            Tenant = value?.Caller.Tenant ?? Tenant;
            User = value?.Caller.User is { Length: > 0 } user ? user : User; // seen while its first request goes on, which may be a stream without end
        }
    }

    /// <summary>Whose quotas it counts for; nobody's before its first request, and while there are no quotas.</summary>
    public IReadOnlyList<QuotaSubject> Holders { get; set; } = [];

    /// <summary>Requests and streams under way.</summary>
    public int Requests => Volatile.Read(ref requests);

    /// <summary>Those of them that wait for messages of a partition.</summary>
    public int Subscriptions => Volatile.Read(ref subscriptions);

    /// <summary>Null where the system does not tell, and once it is closed.</summary>
    public TrafficFigures? Traffic => socket is null ? null : TrafficFigures.Of(socket);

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

    /// <summary>Who sends a request; null while nobody is asked.</summary>
    public static string? UserOf(HttpContext request) => request.Features.Get<Caller>() is { User.Length: > 0 } caller ? caller.User : null;

    public void SubscriptionBegan() => Interlocked.Increment(ref subscriptions);

    public void SubscriptionEnded() => Interlocked.Decrement(ref subscriptions);
}
