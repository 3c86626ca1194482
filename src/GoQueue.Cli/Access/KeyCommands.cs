using System.CommandLine;
using Google.Protobuf;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Platform;

namespace GoQueue.Cli.Access;

/// <summary><c>goqueue key</c>: manages the API keys that authenticate clients.</summary>
internal static class KeyCommands
{
    private const string AccessKeyVariable = "AWS_ACCESS_KEY_ID";

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("key", "Manage API keys, which authenticate clients when auth.enabled is set."),
            new CommandText(
                "The server creates the first key and writes it to admin.key in its data directory. A key's secret is shown only once, "
                    + "when the key is created."
            )
        );
        AddCreate(tree, group);
        AddList(tree, group);
        AddRotate(tree, group);
        AddRevoke(tree, group);
    }

    private static Argument<string> Id() => new("id") { Description = "Key ID, as shown by `goqueue key list`." };

    private static Option<bool> Aws() =>
        OptionOf.Flag("--aws", "Print the key as the two environment variables of AWS SDKs, for the SQS listener.");

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> user = new("user") { Description = "User that the key authenticates: an application, a team or a person." };
        Option<string[]> roles = OptionOf.Texts(
            "--role",
            [],
            "Role to grant: admin, operator, producer, consumer, viewer, or a custom role used in your ACLs. Without a role, only ACLs "
                + "grant access.",
            "ROLE"
        );
        Option<string?> tenant = OptionOf.Text(
            "--tenant",
            "Tenant that the key belongs to (see goqueue tenant). Default: no tenant.",
            "NAME"
        );
        Option<string?> certificate = OptionOf.Text(
            "--certificate",
            "Create no secret. Client certificates with this common name authenticate as the key.",
            "NAME"
        );
        Option<TimeSpan?> lifetime = OptionOf.Duration("--expires-in", "Expire the key after this duration. Default: never.");
        Option<string?> file = OptionOf.Text(
            "--write",
            "Write the key to this new file instead of printing it. Only you can read the file.",
            "FILE"
        );
        Option<bool> aws = Aws();
        tree.Add(
            group,
            new Command("create", "Create an API key and print it once.") { user, roles, tenant, certificate, lifetime, file, aws },
            new CommandText(
                string.Empty,
                ("goqueue key create billing --role producer", "create a key that can publish to any topic"),
                (
                    "goqueue key create billing --tenant acme --role producer --certificate billing.acme",
                    "authenticate that client certificate as user billing of tenant acme"
                ),
                ("goqueue key create worker --role consumer --aws", "create a key for a program that uses an SQS client"),
                ("goqueue key create ops --role admin --write ops.key", "create another admin key and write it to a file")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    session.Exclusive(certificate, file);
                    CreateKeyRequest request = new() { User = session.Get(user), Aws = session.Get(aws) };
                    request.Roles.Add(session.Get(roles) ?? []);
                    if (session.Get(tenant) is { } owner)
                    {
                        request.Tenant = owner;
                    }

                    if (session.Get(lifetime) is { } time)
                    {
                        request.LifetimeMs = (long)time.TotalMilliseconds;
                    }

                    if (session.Get(certificate) is { } named)
                    {
                        request.Certificate = named;
                        ApiKey key = (await client.Access.CreateKeyAsync(request, session.Cancel)).Key;
                        session.Notices.Info(
                            $"certificates with common name {named} now authenticate as user {key.User} of tenant {key.Tenant}; revoke them "
                                + $"with `goqueue key revoke {key.Id}`"
                        );
                        return ExitCode.Ok;
                    }

                    // Open the file first, so that a failure cannot lose the new key's secret.
                    using SecretFile? target = Open(session.Get(file));
                    CreateKeyResponse made = await client.Access.CreateKeyAsync(request, session.Cancel);
                    Show(session, made, made.Key, request.Aws ? Variables(made.Key, made.AwsSecret) : made.Secret, target);
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddList(CommandTree tree, Command group) =>
        tree.Add(group, new Command("list", "List API keys without their secrets."), CommandText.None, session => session.WithClientAsync(
                async client =>
                {
                    ListKeysResponse all = await client.Access.ListKeysAsync(session.Cancel);
                    session.Results.Write(
                        new ResultList<ApiKey>(all.Keys)
                            .Column("ID", static key => key.Id)
                            .Column("USER", static key => key.User)
                            .Column("TENANT", static key => key.Tenant)
                            .Column("ROLES", static key => key.Roles.Count == 0 ? "-" : string.Join(',', key.Roles))
                            .Column("CREATED", static key => TimeText(key.CreatedMs))
                            .Column("EXPIRES", static key => key.HasExpiresMs ? TimeText(key.ExpiresMs) : "never")
                            .Column("CERTIFICATE", static key => key.HasCertificate ? key.Certificate : "-")
                            .ToResult(ClusterResult.Document(all))
                    );
                    return ExitCode.Ok;
                }
            ));

    private static void AddRotate(CommandTree tree, Command group)
    {
        Argument<string> id = Id();
        Option<TimeSpan?> overlap = OptionOf.Duration("--overlap", "How long the old key remains valid. Default: 1d.");
        Option<string?> file = OptionOf.Text("--write", "Write the key to this new file instead of printing it.", "FILE");
        Option<bool> aws = Aws();
        Command command = new("rotate", "Replace a key with a new one that has the same permissions.") { id, overlap, file, aws };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue key rotate Ab3dEf9hIj2L --overlap 1h", "give applications one hour to switch to the new key")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    RotateKeyRequest request = plans.ApplyTo(
                        session,
                        new RotateKeyRequest { Id = session.Get(id), Aws = session.Get(aws) }
                    );
                    if (session.Get(overlap) is { } time)
                    {
                        request.OverlapMs = (long)time.TotalMilliseconds;
                    }

                    using SecretFile? target = request.DryRun ? null : Open(session.Get(file));
                    RotateKeyResponse made = await client.Access.RotateKeyAsync(request, session.Cancel);
                    if (PlanOptions.Show(session, made))
                    {
                        return ExitCode.Ok;
                    }

                    Show(session, made, made.Key, request.Aws ? Variables(made.Key, made.AwsSecret) : made.Secret, target);
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddRevoke(CommandTree tree, Command group)
    {
        Argument<string> id = Id();
        Option<bool> force = OptionOf.Flag("--force", "Revoke the key even if it is the last admin key.");
        Command command = new("revoke", "Revoke an API key immediately.") { id, force };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(group, command, CommandText.None, session =>
            session.WithClientAsync(client =>
                plans.RunAsync(
                    session,
                    new RevokeKeyRequest { Id = session.Get(id), Force = session.Get(force) },
                    (request, cancel) => Removal.RunAsync(client.Access.RevokeKeyAsync(request, cancel), "goqueue key list"),
                    _ => session.Notices.Info($"key {session.Get(id)} revoked")
                )
            )
        );
    }

    private static string Variables(ApiKey key, string secret) =>
        secret.Length > 0
            ? $"{AccessKeyVariable}={key.Id}\nAWS_SECRET_ACCESS_KEY={secret}"
            : throw CommandFailure.Refused(
                $"the server has created key {key.Id}, but is too old to return an AWS secret",
                $"upgrade the server, and run `goqueue key revoke {key.Id}`"
            );

    private static void Show(Session session, IMessage response, ApiKey key, string secret, SecretFile? target)
    {
        if (target is null)
        {
            session.Results.Write(new CommandResult(ClusterResult.Document(response), ResultTable.Lines(secret.Split('\n'))));
            session.Notices.Info($"key {key.Id} for user {key.User}: store it now, because it cannot be shown again");
            return;
        }

        target.Write(System.Text.Encoding.ASCII.GetBytes(secret + "\n"));
        string use = secret.StartsWith(AccessKeyVariable, StringComparison.Ordinal)
            ? "load it into the environment of the program"
            : $"use it with --key-file or `goqueue context set NAME --key-file {target.Name}`";
        session.Notices.Info($"key {key.Id} for user {key.User} written to {target.Name}; {use}");
    }

    private static SecretFile? Open(string? path)
    {
        if (path is null or StandardStream.Name)
        {
            return null;
        }

        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        options.SetCreateMode(FilePermissions.OwnerOnly);
        try
        {
            return new SecretFile(path, options);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.Refused($"cannot create file {path}: {e.Message}", "specify a new file in a writable directory", e);
        }
    }

    private static string TimeText(long millis) => DateTimeOffset.FromUnixTimeMilliseconds(millis).ToString("u");
}
