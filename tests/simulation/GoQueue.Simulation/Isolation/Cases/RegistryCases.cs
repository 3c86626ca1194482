using GoQueue.Broker.Schemas;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Schemas, tenants and quotas, which need no partition.</summary>
internal static class RegistryCases
{
    private const string Subject = "probe-value";

    public static async Task RunAsync(Probe probe)
    {
        SchemaDraft draft = new(SchemaType.Avro, "\"string\"", []);
        RegisteredSchema registered = await probe.MustAsync(api => api.Schemas.RegisterAsync(Subject, draft, default));
        await probe.MustAsync(api => api.Schemas.ReadAsync(default));
        await probe.MustAsync(api => api.Schemas.FindAsync(registered.Schema.Id, default));
        await probe.MustAsync(api => api.Schemas.LookUpAsync(Subject, draft, includesDeleted: false, default));
        await probe.MustAsync(api => api.Schemas.CheckAsync(Subject, null, draft, default));
        await probe.MustAsync(api => api.Schemas.SetCompatibilityAsync(Subject, CompatibilityLevel.None, default));
        await probe.MustAsync(api => api.Schemas.SetModeAsync(Subject, SchemaMode.ReadWrite, isForced: false, default));
        await probe.MustAsync(api => api.Schemas.DeleteAsync(Subject, null, isPermanent: false, default));

        QuotaSubject tenant = new(QuotaKind.Tenant, "probe");
        Quota quota = Quota.None.With(QuotaResource.PublishRate, 1 << 20).With(QuotaResource.Connections, 100);
        await probe.MustAsync(api => api.Cluster.AlterTenantAsync(new(new TenantChange.Create(tenant.Name, probe.Now)), default));
        await probe.MustAsync(api => api.Cluster.AlterTenantAsync(new(new TenantChange.SetQuota(tenant, quota)), default));
        await probe.MustAsync(api => api.Quotas.TakeAsync([tenant], QuotaResource.PublishRate, 1, default));
        await probe.CallAsync(api => api.Quotas.SpendAsync([tenant], QuotaResource.PublishRate, 1, imposesDelay: true, default));
        await probe.MustAsync(api => api.Quotas.ConnectAsync([tenant], default));
        await probe.CallAsync<IReadOnlyList<string>>(api => new(api.Quotas.ListWarningsAsync(default)));
    }
}
