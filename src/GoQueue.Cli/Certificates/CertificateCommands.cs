using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using GoQueue.Certificates;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;

namespace GoQueue.Cli.Certificates;

/// <summary><c>goqueue cert</c>: creates a local CA and certificates, for trying out TLS and for clusters without an existing CA.</summary>
internal sealed class CertificateCommands
{
    private const int DefaultDays = 365;

    /// <summary>The default host names of a local broker.</summary>
    private static readonly string[] DefaultHosts = ["localhost", "127.0.0.1", "::1"];

    private readonly Option<string?> folder = OptionOf.Text(
        "--out",
        "Output directory, created if necessary. Default: ./goqueue-certificates.",
        "DIR"
    );
    private readonly Option<string[]> hosts = OptionOf.Texts(
        "--host",
        [],
        "Host name or IP address that clients use to reach the nodes. localhost and this machine's name are always included.",
        "NAME"
    );
    private readonly Option<string[]> clients = OptionOf.Texts("--client", [], "Also issue a client certificate with this name.", "NAME");
    private readonly Option<long?> days = OptionOf.Whole(
        "--days",
        [],
        $"Validity of the certificates in days. Default: {DefaultDays}. The CAs are valid for ten years.",
        "DAYS",
        1,
        3650
    );
    private readonly Option<bool> overwrite = OptionOf.Flag("--overwrite", "Replace existing certificates. Existing CAs are kept.");

    public static void AddTo(CommandTree tree)
    {
        CertificateCommands commands = new();
        Command group = tree.AddGroup(null, new Command("cert", "Generate TLS certificates."), CommandText.None);
        tree.Add(
            group,
            new Command("create", "Create local certificate authorities (CAs) and issue node and client certificates.")
            {
                commands.folder,
                commands.hosts,
                commands.clients,
                commands.days,
                commands.overwrite,
            },
            new CommandText(
                "The command writes ca.pem (the CA that clients trust), server.pem (for the client listeners), nodes-ca.pem and node.pem "
                    + "(for mTLS between nodes), and one certificate per --client. Each private key is stored next to its certificate in a "
                    + "file that only you can read. Run the command again to issue more certificates from the same CAs. Anyone with ca.key or "
                    + "nodes-ca.key can issue certificates, so do not copy these files to the nodes.",
                ("goqueue cert create", "issue certificates for a broker on this machine"),
                (
                    "goqueue cert create --host broker1.example --host broker2.example --client billing",
                    "issue certificates for two nodes and a client"
                ),
                ("goqueue cert create --host broker1.example --overwrite --days 90", "renew the certificates with the same CAs")
            ),
            commands.CreateAsync
        );
    }

    /// <summary>Returns the default and additional host names of a server, without duplicates.</summary>
    public static string[] HostsWith(IEnumerable<string> more) =>
        [.. DefaultHosts.Append(Dns.GetHostName()).Concat(more).Distinct(StringComparer.OrdinalIgnoreCase)];

    private Task<ExitCode> CreateAsync(Session session)
    {
        string[] names = session.Get(hosts) ?? [];
        string[] people = session.Get(clients) ?? [];
        foreach (
            string wrong in names.Where(static host =>
                !IPAddress.TryParse(host, out _)
                && Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Dns
            )
        )
        {
            throw CommandFailure.Usage(
                $"'{wrong}' (--host) is not a host name or address",
                "use the name that clients connect to, without a port, for example broker1.example"
            );
        }

        string[] fixedNames = ["ca", "nodes-ca", "server", "node"];
        if (
            people.FirstOrDefault(name =>
                name.Length == 0
                || name.Length > 64
                || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
                || name[0] == '.'
                || fixedNames.Contains(name, StringComparer.OrdinalIgnoreCase)
            ) is
            { } odd
        )
        {
            throw CommandFailure.Usage(
                $"'{odd}' (--client) is not a valid certificate name",
                $"use 1 to 64 letters, digits, '.', '_' or '-'; these names are reserved: {string.Join(", ", fixedNames)}"
            );
        }

        CertificateFolder files = new(session.Get(folder) ?? "goqueue-certificates", session.Get(overwrite), session.Environment.Time);
        bool isAddition = people.Length > 0 && names.Length == 0 && !session.Get(overwrite) && File.Exists(files.File("server.pem"));
        files.CheckIsFree(isAddition ? people : ["server", "node", .. people]);
        TimeSpan validity = TimeSpan.FromDays(session.Get(days) ?? DefaultDays);
        ResultTable table = new("FILE", "PURPOSE");
        JsonArray document = [];
        if (!isAddition)
        {
            string[] reached = HostsWith(names);
            files.Issue(isNode: false, "server", reached, [CertificateUse.Server], validity);
            files.Issue(isNode: true, "node", reached, [CertificateUse.Server, CertificateUse.Client], validity);
            Report("ca.pem", "CA certificate for clients");
            Report("server.pem", $"server certificate for {string.Join(", ", reached)}");
            Report("nodes-ca.pem", "CA certificate for peer connections");
            Report("node.pem", "node certificate for peer connections");
        }

        foreach (string name in people)
        {
            files.Issue(isNode: false, name, [], [CertificateUse.Client], validity);
            Report($"{name}.pem", $"the client {name}");
        }

        session.Results.Write(new CommandResult(new JsonObject { ["folder"] = files.Path, ["files"] = document }, table));
        PrintNextSteps(session, files, people);
        return Task.FromResult(ExitCode.Ok);

        void Report(string file, string purpose)
        {
            table.Add(files.File(file), purpose);
            document.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["file"] = files.File(file),
                        ["key"] = files.File(Path.ChangeExtension(file, "key")),
                        ["for"] = purpose,
                    }
            );
        }
    }

    private static void PrintNextSteps(Session session, CertificateFolder files, string[] people)
    {
        string program = ProgramName.Find(session.Environment);
        session.Notices.Info("each private key is next to its certificate, in a file that only you can read");
        session.Notices.Info("next: start a node with");
        session.Notices.Info($"  goqueue-server {string.Join(' ', ServerArguments(files).Select(ShellText.Quote))}");
        session.Notices.Info("and connect to it with");
        string own =
            people.Length == 0
                ? string.Empty
                : $" --tls-cert {ShellText.Quote(files.File(people[0] + ".pem"))} --tls-key {ShellText.Quote(files.File(people[0] + ".key"))}";
        session.Notices.Info(
            $"  {program} topic list --server https://localhost:9000 --tls-ca {ShellText.Quote(files.ClientAuthority)}{own}"
        );
    }

    /// <summary>Returns the server arguments that enable client and peer TLS with the folder's certificates.</summary>
    public static IEnumerable<string> ServerArguments(CertificateFolder files) =>
        new[]
        {
            $"tls.certificate={files.File("server.pem")}",
            $"tls.key={files.File("server.key")}",
            $"tls.client-ca={files.ClientAuthority}",
            $"peer-tls.certificate={files.File("node.pem")}",
            $"peer-tls.key={files.File("node.key")}",
            $"peer-tls.ca={files.NodeAuthority}",
        }.SelectMany(static setting => new[] { "--set", setting });
}
