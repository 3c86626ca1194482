using System.Globalization;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Kafka;
using GoQueue.Chaos.Workloads.Sqs;

namespace GoQueue.Chaos.Commands;

/// <summary>An invalid command line. The message describes the correct usage.</summary>
internal sealed class UsageException(string message) : Exception(message);

/// <summary>The options of <c>run</c>.</summary>
internal sealed record ChaosOptions
{
    /// <summary>The directory of goqueue-server; by default, that of this program.</summary>
    public required string Bin { get; init; }

    /// <summary>The program that the nodes run; null for goqueue-server in <see cref="Bin"/>.</summary>
    public string? Server { get; init; }

    /// <summary>Folder for the results.</summary>
    public required string Out { get; init; }

    public int Seed { get; init; }

    /// <summary>The length of each trial, from the start of the clients to the last fault.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Faults that get a trial of their own: names, or <c>all</c>, or <c>none</c> for a trial without any.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    public int Pairs { get; init; }

    /// <summary>Single faults and pairs that happen one after the other in one trial.</summary>
    public int PerTrial { get; init; } = 1;

    /// <summary>The only trial to run; null runs all.</summary>
    public string? Only { get; init; }

    /// <summary>Names the trials and runs none.</summary>
    public bool IsDryRun { get; init; }

    public int Mixtures { get; init; }

    /// <summary>Mixtures with fresh seeds until stopped.</summary>
    public bool IsSoak { get; init; }

    /// <summary>Whether to use only loopback networking and signals, even if the machine supports more.</summary>
    public bool IsPlain { get; init; }

    public int Nodes { get; init; } = 3;

    /// <summary>Settings of all nodes, KEY=VALUE each, as <c>goqueue-server --set</c> takes them.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public WorkloadPlan Workload { get; init; } = new() { Topic = "chaos" };

    /// <summary>Names and HTTP addresses of the nodes of a cluster that runs already; empty for one of our own.</summary>
    public IReadOnlyList<(string Name, Uri Address)> Attach { get; init; } = [];

    /// <summary>For an attached cluster: the command for each action (kill, start, pause, resume, cut, heal).</summary>
    public IReadOnlyDictionary<string, string> Hooks { get; init; } = new Dictionary<string, string>();

    /// <summary>For an attached cluster: the PEM file of its CA; null for the system trust store.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>For an attached cluster: the file with an admin's API key; null without authentication.</summary>
    public string? KeyFile { get; init; }

    /// <exception cref="UsageException">An argument is invalid.</exception>
    public static ChaosOptions Parse(IReadOnlyList<string> arguments, string ownFolder, int freshSeed)
    {
        Arguments given = new(arguments);
        ChaosOptions options = new()
        {
            Bin = Path.GetFullPath(given.Text("--bin") ?? ownFolder),
            Server = given.Text("--server") is { } server ? Path.GetFullPath(server) : null,
            Out = Path.GetFullPath(
                given.Text("--out") ?? Path.Combine("goqueue-chaos", DateTime.Now.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture))
            ),
            Seed = given.Number("--seed", freshSeed, 0, int.MaxValue),
            Length = TimeSpan.FromSeconds(given.Number("--seconds", 60, 5, 86_400)),
            Faults = given.List("--faults"),
            Pairs = given.Number("--pairs", 0, 0, 1000),
            PerTrial = given.Number("--per-trial", 1, 1, 1000),
            Only = given.Text("--only"),
            IsDryRun = given.Switch("--dry-run"),
            Mixtures = given.Number("--mixtures", 0, 0, 1000),
            IsSoak = given.Switch("--soak"),
            IsPlain = given.Switch("--plain"),
            Nodes = given.Number("--nodes", 3, 3, 9),
            Settings = [.. given.All("--set").Select(SettingOf)],
            Attach = [.. given.List("--attach").Select(MemberOf)],
            Hooks = HooksOf(given.All("--hook")),
            AuthorityFile = ExistingFile(given, "--tls-ca"),
            KeyFile = ExistingFile(given, "--key-file"),
            Workload = WorkloadOf(given),
        };
        given.Finish();
        if (options.Hooks.Count > 0 && options.Attach.Count == 0)
        {
            throw new UsageException("--hook requires --attach");
        }

        if ((options.AuthorityFile ?? options.KeyFile) is not null && options.Attach.Count == 0)
        {
            throw new UsageException("--tls-ca and --key-file require --attach");
        }

        if (
            options.Attach.Any(member =>
                member.Address.Scheme != (options.AuthorityFile is null ? options.Attach[0].Address.Scheme : "https")
            )
        )
        {
            throw new UsageException("--attach: all addresses must use the same scheme, and --tls-ca requires https");
        }

        if (options is { Workload.Interface: ClientInterface.Sqs, Attach.Count: > 0 })
        {
            throw new UsageException("--interface sqs cannot be combined with --attach, because nodes do not report their SQS addresses");
        }

        if (options.IsSoak && (options.IsDryRun || options.Only is not null))
        {
            throw new UsageException("--dry-run and --only cannot be combined with --soak");
        }

        if (options.Settings.Count > 0 && options.Attach.Count > 0)
        {
            throw new UsageException("--set cannot be combined with --attach, because an attached cluster is already running");
        }

        if (
            options.Workload.IsTiered
            && (options.Attach.Count > 0 || options.Settings.Any(static one => one.StartsWith("tiering.url=", StringComparison.Ordinal)))
        )
        {
            throw new UsageException("--tiered uses its own object store, so it cannot be combined with --attach or tiering.url");
        }

        bool isEmpty = options is { Faults.Count: 0, Pairs: 0, Mixtures: 0, IsSoak: false };
        return isEmpty ? options with { Mixtures = 1 } : options;
    }

    private static string? ExistingFile(Arguments given, string option) =>
        given.Text(option) is not { } path ? null
        : File.Exists(path) ? Path.GetFullPath(path)
        : throw new UsageException($"{option} '{path}': the file does not exist");

    private static string SettingOf(string text) =>
        text.IndexOf('=', StringComparison.Ordinal) > 0
            ? text
            : throw new UsageException($"--set '{text}': expected KEY=VALUE, for example metadata.engine=dotnext");

    private static (string Name, Uri Address) MemberOf(string text)
    {
        int equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals > 0 && Uri.TryCreate(text[(equals + 1)..], UriKind.Absolute, out Uri? address) && address.Scheme is "http" or "https"
            ? (text[..equals], address)
            : throw new UsageException($"--attach '{text}': expected NAME=http://HOST:PORT of every node, separated by commas");
    }

    private static WorkloadPlan WorkloadOf(Arguments given)
    {
        WorkloadPlan usual = new() { Topic = given.Text("--topic") ?? "chaos" };
        (ClientInterface protocol, IReadOnlyList<string> known, string over) = given.Text("--interface") switch
        {
            null or "native" => (ClientInterface.Native, WorkloadPlan.Names, string.Empty),
            "kafka" => (ClientInterface.Kafka, KafkaClients.Workloads, " over Kafka"),
            "sqs" => (ClientInterface.Sqs, SqsClients.Workloads, " over SQS"),
            string other => throw new UsageException(
                $"unknown interface '{other}'; use native (the client library and REST), kafka (a standard Kafka client) or sqs"
            ),
        };
        IReadOnlyList<string> chosen = given.List("--workloads");
        string[] available = protocol == ClientInterface.Native ? [.. known, .. WorkloadPlan.OptionalNames] : [.. known];
        string? unknown = chosen.FirstOrDefault(name => !available.Contains(name));
        if (unknown is not null)
        {
            throw new UsageException($"unknown workload '{unknown}'{over}; available workloads: {string.Join(", ", available)}");
        }

        int replicas = given.Number("--replicas", usual.Replicas, 1, 9);
        return usual with
        {
            Partitions = given.Number("--partitions", usual.Partitions, 1, 32),
            Replicas = replicas,
            MinInSync = given.Number("--min-isr", Math.Min(2, replicas), 1, replicas),
            Rate = given.Number("--rate", usual.Rate, 1, 20_000),
            Bytes = given.Number("--bytes", usual.Bytes, 48, 1 << 20),
            Chosen = chosen.Count > 0 ? chosen : known,
            Interface = protocol,
            IsTiered = given.Switch("--tiered"),
        };
    }

    private static Dictionary<string, string> HooksOf(IReadOnlyList<string> texts)
    {
        Dictionary<string, string> hooks = [];
        foreach (string text in texts)
        {
            int equals = text.IndexOf('=', StringComparison.Ordinal);
            string name = equals > 0 ? text[..equals] : text;
            if (
                equals <= 0
                || name is not ("kill" or "start" or "pause" or "resume" or "cut" or "heal")
                || !text.Contains("{node}", StringComparison.Ordinal)
            )
            {
                throw new UsageException(
                    $"--hook '{text}': expected kill|start|pause|resume|cut|heal=COMMAND, with {{node}} where the node's name belongs"
                );
            }

            if (!hooks.TryAdd(name, text[(equals + 1)..]))
            {
                throw new UsageException($"--hook {name} is given twice");
            }
        }

        return hooks;
    }
}
