namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// A call that may wait for long. When the node begins to stop it is cancelled and ends with SHUTTING_DOWN, instead of holding the stop up. On a
/// method of a service, or among the metadata of its endpoint.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class EndsWithTheNodeAttribute : Attribute;
