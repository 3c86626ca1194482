using System.Security.Cryptography;
using System.Text;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>Serves <c>/openapi/v1.json</c> and <c>/docs</c>, a built-in interactive API explorer.</summary>
internal static class DocumentationRoutes
{
    public static IServiceCollection AddDocumentation(this IServiceCollection services)
    {
        services.AddOpenApi("v1", ApiDescription.Configure);
        return services;
    }

    public static void MapDocumentation(this IEndpointRouteBuilder endpoints)
    {
        endpoints.MapOpenApi("/openapi/{documentName}.json").AllowAnonymous();

        byte[] page = Load();
        Lazy<string> policy = new(() => ContentSecurityPolicy(Encoding.UTF8.GetString(page))); // hashing loads OpenSSL
        endpoints
            .MapGet("/docs", context =>
            {
                HttpResponse response = context.Response;
                response.ContentType = "text/html; charset=utf-8";
                response.ContentLength = page.Length;
                response.Headers.ContentSecurityPolicy = policy.Value;
                response.Headers.XFrameOptions = "DENY";
                response.Headers["Referrer-Policy"] = "no-referrer";
                return response.Body.WriteAsync(page, context.RequestAborted).AsTask();
            })
            .AllowAnonymous();
    }

    /// <summary>Builds a policy that allows only the page's own script and style, and connections to this node.</summary>
    private static string ContentSecurityPolicy(string page) =>
        $"default-src 'none'; script-src {HashOf(page, "script")}; style-src {HashOf(page, "style")}; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static string HashOf(string page, string element)
    {
        int start = page.IndexOf($"<{element}>", StringComparison.Ordinal) + element.Length + 2;
        int end = page.IndexOf($"</{element}>", start, StringComparison.Ordinal);
        return $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(page[start..end])))}'";
    }

    private static byte[] Load()
    {
        using Stream page = typeof(DocumentationRoutes).Assembly.GetManifestResourceStream("docs.html")
            ?? throw new InvalidOperationException("the page is not in the program");
        using MemoryStream bytes = new();
        page.CopyTo(bytes);
        return bytes.ToArray();
    }
}
