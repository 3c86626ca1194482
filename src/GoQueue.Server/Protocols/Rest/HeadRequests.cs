namespace GoQueue.Server.Protocols.Rest;

/// <summary>Adds HEAD to every GET route (RFC 9110 section 9.1), for probes and caches. The web server omits the body.</summary>
internal static class HeadRequests
{
    public static void AllowHead(this IEndpointConventionBuilder endpoints) =>
        endpoints.Finally(static endpoint =>
        {
            if (
                endpoint.Metadata.OfType<HttpMethodMetadata>().LastOrDefault() is { HttpMethods: [var method] } only
                && HttpMethods.IsGet(method)
            )
            {
                endpoint.Metadata.Remove(only);
                endpoint.Metadata.Add(new HttpMethodMetadata([HttpMethods.Get, HttpMethods.Head]));
            }
        });
}
