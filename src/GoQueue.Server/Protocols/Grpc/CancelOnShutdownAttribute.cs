namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Marks a long-running call that is cancelled with SHUTTING_DOWN when shutdown begins, so that it cannot delay the shutdown. Apply it to a
/// service method or as endpoint metadata.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CancelOnShutdownAttribute : Attribute;
