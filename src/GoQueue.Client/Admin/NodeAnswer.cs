namespace GoQueue.Client;

/// <summary>One node's response to a request that was sent to several nodes, or the reason why it did not respond.</summary>
/// <param name="Node">The node id.</param>
/// <param name="Answer">The response, or null if the request failed.</param>
/// <param name="Failure">The error, or null if the request succeeded.</param>
public sealed record NodeAnswer<T>(string Node, T? Answer, GoQueueException? Failure)
    where T : class;
