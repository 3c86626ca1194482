namespace GoQueue.Server.Protocols.Grpc;

/// <summary>The request header with which a client that cannot reach the partition leaders asks a node to forward a stream.</summary>
internal static class ForwardingHeader
{
    public static bool IsSet(HttpContext http) => http.Request.Headers["goqueue-forward"] == "true";
}
