namespace GoQueue.Server.Protocols.Grpc;

/// <summary>A feature of a unary call whose response message is sent first. The call ends when the value of this trailer is known.</summary>
internal sealed record LateTrailer(string Name, Func<Task<string>> ValueAsync);
