namespace GoQueue.Server.Protocols.Rest;

/// <summary>HEAD wherever there is GET (RFC 9110 section 9.1): probes and caches ask so. The web server leaves the body out.</summary>
internal static class HeadRequests
{
    public static void AnswerHead(this IEndpointConventionBuilder endpoints) => endpoints.Finally(static endpoint =>
    {
        if (endpoint.Metadata.OfType<HttpMethodMetadata>().LastOrDefault() is { HttpMethods: [var method] } only && HttpMethods.IsGet(method))
        {
            endpoint.Metadata.Remove(only);
            endpoint.Metadata.Add(new HttpMethodMetadata([HttpMethods.Get, HttpMethods.Head]));
        }
    });
}
