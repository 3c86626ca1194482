using GoQueue.Broker.Quotas;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Security;

internal static class AccessServices
{
    /// <summary>Registers authentication and authorization. Requires the metadata view and the clock to be registered.</summary>
    public static IServiceCollection AddAccess(this IServiceCollection services, AccessOptions options)
    {
        services.AddMetrics();
        services.AddSingleton(options);
        services.AddSingleton<AccessMetrics>();
        services.AddSingleton<AuditLog>();
        services.AddSingleton<AuthenticationThrottle>();
        services.AddSingleton<AccessFreshness>();
        services.AddSingleton(static all => new CredentialCheck(
            all.GetRequiredService<AccessOptions>(),
            all.GetService<IssuerKeys>(),
            all.GetRequiredService<AccessFreshness>(),
            all.GetRequiredService<IMetadataView>(),
            all.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(static all => new CallerAuthentication(
            all.GetService<KeyAuthentication>(),
            all.GetService<TokenAuthentication>(),
            all.GetRequiredService<CredentialCheck>(),
            all.GetRequiredService<IMetadataView>(),
            all.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<Authorizer>();
        services.AddSingleton<GroupAccess>();
        services.AddSingleton<AccessWarnings>();
        services.AddHostedService(static all => all.GetRequiredService<AccessWarnings>());
        services.AddSingleton<AccessMiddleware>();
        services.AddSingleton<WritingTenants>();
        services.AddSingleton<ShareRejections>();
        services.AddSingleton(static all => new ConnectionShares(tenant =>
            all.GetRequiredService<ShareRejections>().Record(Shortage.TenantConnections, tenant)
        ));
        services.AddSingleton(static all => new QuotaGate(
            all.GetRequiredService<IMetadataView>(),
            () => all.GetService<BrokerPorts>()?.IfOpen?.Quotas,
            all.GetRequiredService<WritingTenants>(),
            all.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<CertificateWatch>();
        services.AddHostedService(static all => all.GetRequiredService<CertificateWatch>());
        if (!options.IsOn)
        {
            return services;
        }

        services.AddSingleton(all => AdminKey.Load(options.AdminKeyFile, all.GetRequiredService<TimeProvider>()));
        services.AddSingleton<KeyAuthentication>();
        if (options.Tokens is { } tokens)
        {
            services.AddSingleton(tokens);
            services.AddSingleton<IssuerKeys>();
            services.AddHostedService(static all => all.GetRequiredService<IssuerKeys>());
            services.AddSingleton<TokenAuthentication>();
        }

        return services;
    }
}
