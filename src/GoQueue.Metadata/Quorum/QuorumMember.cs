using GoQueue.Core;

namespace GoQueue.Metadata.Quorum;

/// <summary>A member of the metadata quorum. A node with a wiped disk has a new incarnation and is a different member.</summary>
/// <param name="Incarnation">The incarnation of the data directory; never empty.</param>
/// <param name="Host">The peer host: a DNS name or an IP address, 1 to 253 ASCII characters.</param>
/// <param name="Port">1 to 65535.</param>
public sealed record QuorumMember(NodeId Node, Guid Incarnation, string Host, int Port);
