using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>
/// What requests of the web console pass: those that come by its own listener, and those below <c>/console/</c>, where its pages find the interfaces of this node by relative addresses, so that they
/// work below any path of a proxy. It holds them to <c>console.mode</c> whatever the page sends.
/// </summary>
internal sealed class ConsoleDoor(ServerOptions options)
{
    private static readonly PathString Console = "/console";
    private static readonly PathString[] Interfaces = ["/v1", "/schemas", "/openapi", "/health"];

    /// <summary>Before routing: what the page asks below its own address is meant for the interfaces beside it.</summary>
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

    /// <summary>After routing. False: the refusal is answered.</summary>
    public async ValueTask<bool> AdmitAsync(HttpContext context)
    {
        bool isOwnListener = context.Features.Get<ListenerMark>() is { IsConsole: true };
        if (!isOwnListener && context.Features.Get<ConsoleRequest>() is null)
        {
            return true;
        }

        HttpRequest request = context.Request;
        ConsoleMode mode = options.Console.Mode;
        (int status, Error refusal) = true switch
        {
            _ when mode == ConsoleMode.Off => (StatusCodes.Status404NotFound, new Error(ErrorCode.MalformedRequest,
                "the console is disabled on this node (console.mode)")),
            _ when !IsChange(context) => default,
            _ when mode != ConsoleMode.Write =>
                (StatusCodes.Status403Forbidden, new Error(ErrorCode.PermissionDenied,
                    "this console is read-only (console.mode is read); use the command line, or ask an administrator to set "
                    + "console.mode to write")),

            // A page of another site can have a browser send a form or text, but not this.
            _ when !request.HasJsonContentType() => (StatusCodes.Status415UnsupportedMediaType, new Error(ErrorCode.MalformedRequest,
                "console requests that make changes require content-type: application/json, even without a body")),
            _ => default,
        };
        if (status == 0)
        {
            return true;
        }

        await Problem.WriteAsync(context, refusal, status);
        return false;
    }

    private static bool IsChange(HttpContext context) =>
        !HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method) && context.GetEndpoint()?.Metadata.GetMetadata<ChangesNothingAttribute>() is null;
}

/// <summary>Set on requests that came to <c>/console</c> or below it.</summary>
internal sealed class ConsoleRequest;
