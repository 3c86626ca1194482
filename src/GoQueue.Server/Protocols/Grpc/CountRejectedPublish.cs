using GoQueue.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Counts a publish that was rejected before it reached a partition.</summary>
internal delegate void CountRejectedPublish(ErrorCode code);
