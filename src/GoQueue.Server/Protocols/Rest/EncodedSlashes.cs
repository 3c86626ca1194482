using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Decodes the route values that may contain a slash from the raw path. In the server's decoded path, an encoded slash cannot be
/// distinguished from a literal <c>%2F</c> in the name.
/// </summary>
internal static class EncodedSlashes
{
    private static readonly string[] Names = ["subject", "transactionalId"];

    /// <summary>Must be called before authorization.</summary>
    public static void Decode(HttpContext context)
    {
        foreach (string name in Names)
        {
            if (context.Request.RouteValues[name] is string value && value.Contains("%2F", StringComparison.OrdinalIgnoreCase))
            {
                string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
                string[] raw = (target.StartsWith('/') ? target.Split('?')[0] : new Uri(target).AbsolutePath).Split('/');
                string[] decoded = context.Request.Path.Value!.Split('/');
                context.Request.RouteValues[name] = Uri.UnescapeDataString(raw[^(decoded.Length - Array.IndexOf(decoded, value))]);
            }
        }
    }
}
