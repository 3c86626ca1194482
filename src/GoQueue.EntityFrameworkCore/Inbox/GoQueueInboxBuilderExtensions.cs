using GoQueue.EntityFrameworkCore;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the inbox.</summary>
public static class GoQueueInboxBuilderExtensions
{
    /// <summary>
    /// Runs each handler in a transaction of the delivery's <typeparamref name="TContext"/>, and skips messages whose transaction has
    /// already committed. The model must call <c>AddGoQueueInbox</c>. The inbox is middleware, so add it after any that selects a tenant.
    /// </summary>
    /// <param name="group">
    /// The consumer group whose handlers use the inbox; null for all groups. Call the method again for more groups.
    /// </param>
    public static GoQueueBuilder AddInbox<TContext>(
        this GoQueueBuilder builder,
        string? group = null,
        Action<InboxOptions>? configure = null
    )
        where TContext : DbContext
    {
        IServiceCollection services = builder.Services;
        string name = Inbox<TContext>.OptionsName;
        services.Configure<InboxOptions>(name, options =>
        {
            if (group is null)
            {
                options.CoversAllGroups = true;
            }
            else
            {
                options.Groups.Add(group);
            }

            configure?.Invoke(options);
        });
        if (services.Any(static service => service.ServiceType == typeof(Inbox<TContext>)))
        {
            return builder;
        }

        services
            .AddOptions<InboxOptions>(name)
            .Validate(
                static options => options.Retention is { TotalSeconds: >= 1, TotalDays: <= 3660 },
                "Inbox Retention must be between 1 s and 10 years"
            );
        services.ConfigureDbContext<TContext>(static options => options.AddInterceptors(HandlerCommands.Interceptor));
        services.TryAddSingleton<OutboxLog>();
        services.AddSingleton<Inbox<TContext>>();
        services.AddSingleton<InboxCleaner<TContext>>();
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<InboxService<TContext>>(provider, services));
        return builder.UseMiddleware<Inbox<TContext>>();
    }
}
