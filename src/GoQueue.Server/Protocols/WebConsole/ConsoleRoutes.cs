using System.Text;

namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>
/// Serves the web console's static pages at <c>/console</c>. They contain no cluster data and need no authentication, unlike their API
/// calls.
/// </summary>
internal static class ConsoleRoutes
{
    /// <summary>The Content Security Policy: only the console's own files load, and user data cannot become markup.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    private static readonly ConsoleFile NotBuilt = new("text/html; charset=utf-8", IsImmutable: false, []);

    private static readonly byte[] HowToGetIt = Encoding.UTF8.GetBytes(
        """
        <!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"><title>GoQueue</title>
        <h1>This program was built without the web console</h1>
        <p>The console needs Node.js 18 or newer with npm when the program is built. In a checkout of the source:</p>
        <pre>make console-tools   # installs Node.js from the distribution, as root on Debian or Ubuntu
        make build</pre>
        <p>Then start the node again. Until then, the <a href="../docs">REST interface</a> and the command line (<code>goqueue help</code>) have everything.</p>
        """
    );

    public static void MapConsole(this IEndpointRouteBuilder endpoints)
    {
        ConsoleFiles files = endpoints.ServiceProvider.GetRequiredService<ConsoleFiles>();
        endpoints.MapGet("/console/{**file}", context => ServeAsync(context, files)).AllowAnonymous();
    }

    private static Task ServeAsync(HttpContext context, ConsoleFiles files)
    {
        HttpResponse response = context.Response;
        string path = context.Request.RouteValues["file"] as string ?? string.Empty;
        if (path.Length == 0 && !context.Request.Path.Value!.EndsWith('/'))
        {
            // Use a relative URL, because a proxy may add a path prefix.
            response.StatusCode = StatusCodes.Status302Found;
            response.Headers.Location = "console/";
            return Task.CompletedTask;
        }

        if (
            (
                files.IsThere ? files.Find(path)
                : path.Length == 0 ? NotBuilt
                : null
            )
            is not { } file
        )
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        response.ContentType = file.ContentType;
        response.Headers.CacheControl = file.IsImmutable ? "public, max-age=31536000, immutable" : "no-cache";
        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers.XFrameOptions = "DENY";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        response.Headers.Vary = "Accept-Encoding";
        bool isCompressed =
            file != NotBuilt && context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase);
        if (isCompressed)
        {
            response.Headers.ContentEncoding = "gzip";
        }

        byte[] content =
            file == NotBuilt ? HowToGetIt
            : isCompressed ? file.Compressed
            : file.Inflate();
        response.ContentLength = content.Length;
        return response.Body.WriteAsync(content, context.RequestAborted).AsTask();
    }
}
