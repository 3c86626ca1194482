using System.Collections.Frozen;
using GoQueue.Core;
using GoQueue.Server.Api.Aliases;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Schemas;
using GoQueue.Server.Api.Sqs;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability.Metrics;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.WebConsole;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Hosting;

/// <summary>Builds a separate request pipeline for each listener, so that no route is reachable through another port.</summary>
internal static class Pipelines
{
    /// <summary>
    /// Routes with large, repetitive responses that are worth compressing. Their length leaks nothing, because another site cannot make a
    /// browser send the required credential.
    /// </summary>
    private static readonly FrozenSet<string> LongLists = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "/v1/topics",
        "/v1/topic/stats",
        "/v1/groups",
        "/v1/admin/partitions",
        "/openapi/v1.json"
    );

    public static void Map(WebApplication app)
    {
        AccessMiddleware access = app.Services.GetRequiredService<AccessMiddleware>();
        app.Use(next =>
            context =>
            {
                access.CountAnonymousConnection(context);
                RouteAliases.Rewrite(context);
                return next(context);
            }
        );
        app.Use(
            new ResetRequests(2 * app.Services.GetRequiredService<GrpcLimits>().MaxCallsPerConnection, TimeProvider.System).InvokeAsync
        );
        if (app.Services.GetRequiredService<ServerOptions>().Proxies.Networks.Count > 0)
        {
            app.Use(app.Services.GetRequiredService<ForwardedRequests>().InvokeAsync);
        }

        app.Use(static next => context => TlsRequirementMiddleware.PassAsync(context, next));
        app.Use(app.Services.GetRequiredService<BrowserGuard>().InvokeAsync);
        HealthEndpoints health = app.Services.GetRequiredService<HealthEndpoints>();
        app.MapWhen(IsGrpcIndex, branch => branch.Run(health.IndexAsync));
        app.MapWhen(static context => context.Features.CameBy(ListenerKind.Grpc), static branch => branch.UseGoQueueGrpc());
        app.Use(new ConnectionPacer().FirstRequests);
        app.MapWhen(static context => context.Features.CameBy(ListenerKind.Http), Http);
        if (app.Services.GetRequiredService<ServerOptions>().Listeners.SqsPort is not null)
        {
            SqsEndpoint sqs = app.Services.GetRequiredService<SqsEndpoint>();
            app.MapWhen(static context => context.Features.CameBy(ListenerKind.Sqs), branch => branch.Run(sqs.HandleAsync));
        }

        MetricsEndpoint metrics = app.Services.GetRequiredService<MetricsEndpoint>();
        bool isOpen = app.Services.GetRequiredService<AccessOptions>().AreMetricsOpen;
        Authorizer authorizer = app.Services.GetRequiredService<Authorizer>();
        app.Run(async context =>
        {
            // The metrics listener never needs a PROXY header, which the kubelet cannot send.
            if (HttpMethods.IsGet(context.Request.Method) && context.Request.Path.Value is ("/health" or "/ready") and var path)
            {
                await (path == "/health" ? health.HealthAsync(context) : health.ReadyAsync(context));
                return;
            }

            if (!isOpen && await access.CheckMetricsAsync(context) is { } rejection)
            {
                await Problem.WriteAsync(context, rejection);
                return;
            }

            await metrics.HandleAsync(
                context,
                isOpen || !authorizer.Policy.HasDenyRules
                    ? null
                    : (kind, name) => authorizer.IsHiddenByDenyRule(context.Caller(), kind, name)
            );
        });
    }

    /// <summary>The CLI compares the index of the two listeners when it is given the URL of the HTTP listener.</summary>
    private static bool IsGrpcIndex(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) && context.Request.Path == "/" && context.Features.CameBy(ListenerKind.Grpc);

    private static void Http(IApplicationBuilder branch)
    {
        HttpMiddleware middleware = branch.ApplicationServices.GetRequiredService<HttpMiddleware>();
        branch.Use(static next =>
            context =>
            {
                ConsoleMiddleware.Enter(context);
                return next(context);
            }
        );
        branch.Use(middleware.InvokeAsync);
        branch.UseWhen(
            static context => LongLists.Contains(context.Request.Path.Value ?? string.Empty),
            static lists => lists.UseResponseCompression()
        );
        branch.Use(RouteAliases.BeforeRoutingAsync);
        branch.UseRouting();
        ConsoleMiddleware console = branch.ApplicationServices.GetRequiredService<ConsoleMiddleware>();
        branch.Use(
            async (context, next) =>
            {
                if (await console.AdmitAsync(context))
                {
                    await next(context);
                }
            }
        );
        AccessMiddleware access = branch.ApplicationServices.GetRequiredService<AccessMiddleware>();
        QuotaGate quotas = branch.ApplicationServices.GetRequiredService<QuotaGate>();
        StaleMetadataGuard stale = branch.ApplicationServices.GetRequiredService<StaleMetadataGuard>();
        branch.Use(
            async (context, next) =>
            {
                RouteAliases.AfterRouting(context);
                EncodedSlashes.Decode(context);
                RegistryRequest.RemoveDefaultContext(context.Request);
                if (
                    (
                        await access.CheckAsync(context)
                        ?? await quotas.AdmitAsync(context)
                        ?? PlannedCall.FindIgnored(context)
                        ?? (HttpMethods.IsDelete(context.Request.Method) ? await PlannedCall.FindInIgnoredBodyAsync(context) : null)
                        ?? stale.Admit(context)
                    ) is
                    { } rejection
                )
                {
                    await Problem.WriteAsync(context, rejection);
                    return;
                }

                try
                {
                    try
                    {
                        await stale.AwaitNamedAsync(context);
                        await next(context);
                    }
                    catch (CallRejectedException rejected)
                    {
                        await Problem.WriteAsync(context, rejected.Error);
                    }
                }
                catch (Exception)
                {
                    await access.EndedAsync(context, "unknown: the request was aborted or failed");
                    throw;
                }

                await access.EndedAsync(
                    context,
                    context.Response.StatusCode < StatusCodes.Status400BadRequest ? "ok" : $"refused: {context.Response.StatusCode}"
                );
            }
        );
        branch.UseEndpoints(static endpoints =>
        {
            RouteGroupBuilder all = endpoints.MapGroup(string.Empty);
            endpoints.ServiceProvider.GetRequiredService<CallTable>().MapRest(all);
            all.MapDocumentation();
            all.MapConsole();
            all.AllowHead();
        });
        branch.Run(static context =>
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        });
    }
}
