using GoQueue.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Counts a publish that no partition has seen.</summary>
internal delegate void CountRefusal(ErrorCode code);
