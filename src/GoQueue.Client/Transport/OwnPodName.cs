using System.Net;

namespace GoQueue.Client.Transport;

/// <summary>
/// Lets a process in a Kubernetes pod reach its own pod without DNS. After a restart, the DNS cache returns the previous pod's address
/// for <c>POD.SERVICE.NAMESPACE.svc</c>. The hosts file has the current address, but only under the full name.
/// </summary>
internal static class OwnPodName
{
    /// <summary>Returns the full name if the host names this pod, and otherwise the host.</summary>
    public static async ValueTask<string> ExpandAsync(string host, CancellationToken cancellationToken)
    {
        if (!host.EndsWith(".svc", StringComparison.Ordinal) || host.Split('.') is not [var pod, _, _, _] || pod != Dns.GetHostName())
        {
            return host;
        }

        string fullName = (await Dns.GetHostEntryAsync(pod, cancellationToken).ConfigureAwait(false)).HostName;
        return fullName.StartsWith(host + ".", StringComparison.Ordinal) ? fullName : host;
    }
}
