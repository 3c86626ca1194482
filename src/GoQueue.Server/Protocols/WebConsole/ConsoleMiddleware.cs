using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>
/// Enforces <c>console.mode</c> on requests to the console listener or under <c>/console/</c>, regardless of what the page sends. The
/// console calls the APIs by relative URLs under that path, so it works with any proxy prefix.
/// </summary>
internal sealed class ConsoleMiddleware(ServerOptions options)
{
    private static readonly PathString Console = "/console";
    private static readonly PathString[] Interfaces = ["/v1", "/schemas", "/openapi", "/health"];

    /// <summary>Rewrites API paths under <c>/console</c> to the real API paths. Call before routing.</summary>
    public static void Enter(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (request.Path == "/" && context.Features.Get<ListenerMark>() is { IsConsole: true })
        {
            request.Path = Console;
        }

        if (!request.Path.StartsWithSegments(Console, StringComparison.Ordinal, out PathString rest))
        {
            return;
        }

        context.Features.Set(new ConsoleRequest());
        if (Interfaces.Any(one => rest.StartsWithSegments(one, StringComparison.Ordinal)))
        {
            request.PathBase += Console;
            request.Path = rest;
        }
    }

    /// <summary>Checks the console mode after routing. Returns false if an error response was sent.</summary>
    public async ValueTask<bool> AdmitAsync(HttpContext context)
    {
        bool isOwnListener = context.Features.Get<ListenerMark>() is { IsConsole: true };
        if (!isOwnListener && context.Features.Get<ConsoleRequest>() is null)
        {
            return true;
        }

        HttpRequest request = context.Request;
        ConsoleMode mode = options.Console.Mode;
        (int status, Error rejection) = true switch
        {
            _ when mode == ConsoleMode.Off => (
                StatusCodes.Status404NotFound,
                new Error(ErrorCode.MalformedRequest, "the console is disabled on this node (console.mode)")
            ),
            _ when !IsChange(context) => default,
            _ when mode != ConsoleMode.Write => (
                StatusCodes.Status403Forbidden,
                new Error(
                    ErrorCode.PermissionDenied,
                    "this console is read-only (console.mode is read); use the command line, or ask an administrator to set "
                        + "console.mode to write"
                )
            ),

            // Another site can make a browser send a form or plain text, but not JSON.
            _ when !request.HasJsonContentType() => (
                StatusCodes.Status415UnsupportedMediaType,
                new Error(
                    ErrorCode.MalformedRequest,
                    "console requests that make changes require content-type: application/json, even without a body"
                )
            ),
            _ => default,
        };
        if (status == 0)
        {
            return true;
        }

        await Problem.WriteAsync(context, rejection, status);
        return false;
    }

    private static bool IsChange(HttpContext context) =>
        !HttpMethods.IsGet(context.Request.Method)
        && !HttpMethods.IsHead(context.Request.Method)
        && context.GetEndpoint()?.Metadata.GetMetadata<ChangesNothingAttribute>() is null;
}

/// <summary>Set on requests that came to <c>/console</c> or below it.</summary>
internal sealed class ConsoleRequest;
