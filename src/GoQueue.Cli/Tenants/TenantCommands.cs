using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Values;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Tenants;

/// <summary><c>goqueue tenant</c>: manages tenants and quotas.</summary>
internal static class TenantCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("tenant", "Manage tenants (isolated namespaces in one cluster) and quotas."),
            new CommandText(
                "Create a credential for a tenant with `goqueue key create USER --tenant NAME`. Its users can access only that tenant's "
                    + "resources. Admins see the resources of all tenants as TENANT/NAME."
            )
        );
        AddCreate(tree, group);
        AddList(tree, group);
        AddUsage(tree, group);
        AddSetQuota(tree, group);
        AddDelete(tree, group);
    }

    private static Argument<string> Name(string description) => new("name") { Description = description };

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> name = Name("Tenant name: 1 to 32 characters from a-z, 0-9 and -.");
        tree.Add(
            group,
            new Command("create", "Create a tenant.") { name },
            new CommandText(
                string.Empty,
                ("goqueue tenant create acme", "then: goqueue key create billing --tenant acme --role producer --role consumer")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    Tenant made = await client.Tenants.CreateAsync(session.Get(name), session.Cancel);
                    session.Notices.Info(
                        $"tenant {made.Name} created; create an API key for it with `goqueue key create USER --tenant {made.Name}`"
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddList(CommandTree tree, Command group) =>
        tree.Add(group, new Command("list", "List tenants with their resource counts."), CommandText.None, session =>
            session.WithClientAsync(async client =>
            {
                IReadOnlyList<Tenant> all = await client.Tenants.ListAsync(session.Cancel);
                session.Results.Write(
                    new ResultList<Tenant>(all)
                        .Column("NAME", static tenant => tenant.Name)
                        .Column("TOPICS", static tenant => Text(tenant.TopicCount))
                        .Column("PARTITIONS", static tenant => Text(tenant.PartitionCount))
                        .Column("GROUPS", static tenant => Text(tenant.GroupCount))
                        .Column("KEYS", static tenant => Text(tenant.KeyCount))
                        .Column("OPEN TRANSACTIONS", static tenant => Text(tenant.OpenTransactionCount))
                        .ToResult(ClusterResult.Document)
                );
                return ExitCode.Ok;
            })
        );

    private static void AddUsage(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("usage", "List the quotas of tenants, users and clients with their current usage."),
            CommandText.None,
            session =>
                session.WithClientAsync(async client =>
                {
                    IReadOnlyList<Quota> quotas = await client.Tenants.ListQuotasAsync(session.Cancel);
                    ResultTable table = new("TYPE", "NAME", "QUOTA", "USED", "LIMIT");
                    foreach (Quota quota in quotas)
                    {
                        (string who, string name) =
                            quota.HasTenant ? ("tenant", quota.Tenant)
                            : quota.HasUser ? ("user", quota.User)
                            : quota.HasEntity ? ("entity", quota.Entity)
                            : ("client", quota.Client);
                        foreach (QuotaLimit limit in QuotaLimit.All().Where(limit => limit.Get(quota) > 0))
                        {
                            table.Add(
                                who,
                                name,
                                limit.Name,
                                limit.Show(limit.Used(quota.Used ?? new QuotaUse())),
                                limit.Show(limit.Get(quota))
                            );
                        }
                    }

                    session.Results.Write(new CommandResult(new JsonArray([.. quotas.Select(ClusterResult.Document)]), table));
                    return ExitCode.Ok;
                })
        );

    private static void AddSetQuota(CommandTree tree, Command group)
    {
        Argument<string?> name = new("name")
        {
            Description = "Tenant name. Omit it when you use --user or --client.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<string?> user = OptionOf.Text("--user", "Set the quota of this user instead.", "NAME");
        Option<string?> client = OptionOf.Text(
            "--client",
            "Set the quota of all clients with this client ID instead. Use TENANT/NAME for a tenant's clients.",
            "NAME"
        );
        IReadOnlyList<QuotaLimit> limits = QuotaLimit.All();
        Command command = new("set-quota", "Set cluster-wide quotas for a tenant, user or client.") { name, user, client };
        foreach (QuotaLimit limit in limits)
        {
            command.Add(limit.Option);
        }

        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "Limits that you omit are unchanged. Setting a limit below the current usage removes nothing. A topic counts against the "
                    + "quota of its creator, regardless of who uses it. A transaction counts against the quota of the user or client that "
                    + "began it.",
                ("goqueue tenant set-quota acme --publish-rate 10MiB --max-topics 100", "limit all users of tenant acme together"),
                ("goqueue tenant set-quota --client importer --publish-rate 1MiB", "limit all connections with this client ID")
            ),
            session =>
            {
                session.Exclusive(user, client);
                Quota quota = new();
                _ =
                    session.Get(user) is { } who ? quota.User = who
                    : session.Get(client) is { } called ? quota.Client = called
                    : quota.Tenant = session.Find(name) ?? "default";
                foreach (QuotaLimit limit in limits)
                {
                    if (session.Get(limit.Option) is { } most)
                    {
                        limit.Set(quota, most);
                    }
                }

                return session.WithClientAsync(cluster =>
                    plans.RunAsync(session, new TenantsSetQuotaRequest { Quota = quota }, cluster.Tenants.ChangeQuotaAsync, _ =>
                        session.Notices.Info("quota set on all nodes; see `goqueue tenant usage`")
                    )
                );
            }
        );
    }

    private static void AddDelete(CommandTree tree, Command group)
    {
        Argument<string> name = Name("Tenant name. The tenant must have no resources.");
        Command command = new("delete", "Delete an empty tenant.") { name };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(group, command, CommandText.None, session =>
            session.WithClientAsync(client =>
                plans.RunAsync(session, new TenantsDeleteRequest { Name = session.Get(name) }, client.Tenants.DeleteAsync, _ =>
                    session.Notices.Info($"tenant {session.Get(name)} deleted")
                )
            )
        );
    }

    private static string Text(int count) => count.ToString();
}
