using System.Globalization;
using System.Net;
using DotNext.Net.Cluster;
using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Maps member ids to the endpoints by which DotNext identifies members. The name includes the incarnation, so a node with a wiped disk is
/// a different member. The peer transport resolves the real address.
/// </summary>
internal static class MemberNames
{
    private const int IncarnationLength = 32;
    private const int Port = 1; // part of the name; never connected to

    public static DnsEndPoint EndPointOf(MemberId member) =>
        new(member.Node.Value + "." + member.Incarnation.ToString("N", CultureInfo.InvariantCulture), Port);

    public static ClusterMemberId IdOf(MemberId member) => ClusterMemberId.FromEndPoint(EndPointOf(member));

    /// <summary>Returns the member for an endpoint, or null if this class did not create the endpoint.</summary>
    public static MemberId? MemberOf(EndPoint? endPoint)
    {
        if (endPoint is not DnsEndPoint { Host: { Length: > IncarnationLength + 1 } name })
        {
            return null;
        }

        int at = name.Length - IncarnationLength;
        return name[at - 1] == '.' && Guid.TryParseExact(name[at..], "N", out Guid incarnation)
            ? new MemberId(new NodeId(name[..(at - 1)]), incarnation)
            : null;
    }
}
