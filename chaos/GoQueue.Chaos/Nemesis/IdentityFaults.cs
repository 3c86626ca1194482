using System.Diagnostics;
using System.Text.Json;
using GoQueue.Chaos.Runs;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// An operator starts a process that is not the node that its configuration names. The fault starts in a healthy cluster, checks the
/// documented reaction, and applies the documented repair. A missing reaction makes the trial invalid.
/// </summary>
internal abstract class IdentityFault(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    /// <summary>Selects all of these faults in <c>--faults</c>.</summary>
    public const string Selector = "identity";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private Node? stray;

    protected Node Node => Victims[0].Node;

    /// <summary>A node that the fault does not touch.</summary>
    protected Node Witness => Bed.Nodes.First(other => other.Node != Node).Node;

    protected WorkloadPlan Plan { get; private set; } = null!;

    /// <summary>The run's token. It also ends the checks of the repair, because Ctrl-C stops the nodes too.</summary>
    protected CancellationToken Interrupted { get; private set; }

    /// <summary>A path for a second data directory. It is beside the mount point, because a test disk is small.</summary>
    protected string SpareData => Path.GetDirectoryName(Node.Data) + "-spare";

    public sealed override Task PrepareAsync(WorkloadPlan plan, IHistoryRecorder recorder, CancellationToken cancellationToken)
    {
        Plan = plan;
        Interrupted = cancellationToken;
        return WaitForHealthAsync();
    }

    /// <summary>The injection has already checked the reaction.</summary>
    public sealed override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    // The node that may lose its files: wiping a second one could take the last copy of what the first one lost.
    protected sealed override IReadOnlyList<TestNodeResources> Choose() => [Bed.Take(Bed.DamagedNode)];

    protected sealed override async Task HealAsync(CancellationToken cancellationToken)
    {
        try
        {
            await (stray?.DisposeAsync() ?? ValueTask.CompletedTask);
            Interrupted.ThrowIfCancellationRequested();
            await RepairAsync();
        }
        catch (OperationCanceledException) when (Interrupted.IsCancellationRequested)
        {
            // The cluster is about to be removed.
        }
        finally
        {
            Launch(Node);
        }
    }

    /// <summary>Runs after the process of <see cref="LaunchStray"/> has ended, also after a partial injection.</summary>
    protected abstract Task RepairAsync();

    protected async Task WaitForHealthAsync()
    {
        if (await Healing.WaitAsync(Bed, Interrupted) is { } wrong)
        {
            throw new HarnessException($"the cluster is not healthy before the fault: {wrong}");
        }
    }

    /// <summary>Starts a process with the node's id. Its client ports are new, so that the workload cannot write to it.</summary>
    /// <param name="peerPort">Null for a new port.</param>
    /// <param name="arguments">Returns the server arguments, given the process.</param>
    protected Node LaunchStray(string data, int? peerPort, Func<Node, IReadOnlyList<string>> arguments)
    {
        NodePorts ports = NodePorts.Take();
        stray = Node.Twin(ports with { Host = Node.Ports.Host, Peer = peerPort ?? ports.Peer }, data);
        stray.Arguments = arguments(stray);
        stray.Launch();
        return stray;
    }

    /// <summary>Polls until <paramref name="problem"/> returns null. Reports a violation and returns false on timeout.</summary>
    /// <param name="timeout">Null for <see cref="Healing.Bound"/>.</param>
    protected async Task<bool> ExpectAsync(string expected, Func<Task<string?>> problem, TimeSpan? timeout = null)
    {
        TimeSpan limit = timeout ?? Healing.Bound;
        long began = Stopwatch.GetTimestamp();
        while (await problem() is { } seen)
        {
            if (Stopwatch.GetElapsedTime(began) > limit)
            {
                Bed.ReportViolation($"expected within {limit.TotalSeconds:0} s that {expected}, but {seen}");
                return false;
            }

            await Task.Delay(PollInterval, Interrupted);
        }

        return true;
    }

    /// <summary>Expects that the node is ready and an online member, with another data directory than <paramref name="replaced"/>.</summary>
    protected Task<bool> ExpectMemberAsync(string when, Registration? replaced) =>
        ExpectAsync($"{Node.Id} is ready and a member {when}", async () =>
        {
            string? unready = await UnreadyAsync();
            Registration? now = await RegistrationAsync();
            bool isMember = now is { State: "online" } && now.Incarnation != replaced?.Incarnation;
            return unready ?? (isMember ? null : $"{Witness.Id} lists it as {now?.ToString() ?? "absent"}");
        });

    /// <summary>Returns null if the node is ready, otherwise its response.</summary>
    protected async Task<string?> UnreadyAsync()
    {
        NodeRestResponse ready = await GetAsync(Node, "/ready");
        return ready.IsOk ? null : $"/ready of {Node.Id} returns {ready}";
    }

    /// <summary>Returns null if the response contains <paramref name="text"/>, otherwise the response.</summary>
    protected async Task<string?> LacksAsync(Node node, string path, string text)
    {
        string response = $"{await GetAsync(node, path)}";
        return response.Contains(text, StringComparison.Ordinal) ? null : $"{path} returns {response}";
    }

    /// <summary>Returns the node's entry in the list of brokers, or null if the witness lists none.</summary>
    protected async Task<Registration?> RegistrationAsync()
    {
        NodeRestResponse brokers = await GetAsync(Witness, "/v1/admin/brokers");
        return brokers.IsOk
            ? brokers
                .Body.GetProperty("brokers")
                .Deserialize<Registration[]>(JsonSerializerOptions.Web)!
                .FirstOrDefault(one => one.Node == Node.Id)
            : null;
    }

    /// <summary>Runs <c>goqueue data set-aside</c> and starts the node with its usual arguments.</summary>
    protected async Task<bool> RejoinAsync(Registration? replaced)
    {
        await RunCliAsync("data", "set-aside", Node.Data);
        Directory.Delete(Path.Combine(Node.Data, "set-aside"), recursive: true); // a test disk is small
        Node.Launch();
        return await ExpectMemberAsync("after `goqueue data set-aside`", replaced);
    }

    protected async Task RunCliAsync(params string[] arguments)
    {
        try
        {
            await Goqueue.RunAsync(Bed.Bin, Bed.Cluster, Interrupted, arguments).WaitAsync(Healing.Bound, Interrupted);
        }
        catch (Exception failure) when (failure is TimeoutException or System.ComponentModel.Win32Exception)
        {
            throw new HarnessException($"goqueue {string.Join(' ', arguments)}: {failure.Message}");
        }
    }

    private Task<NodeRestResponse> GetAsync(Node node, string path) => Bed.Cluster.Rest.GetAsync(node, path, Interrupted);

    protected sealed record Registration(string Node, string State, string? Incarnation, long? BrokerEpoch, string? PeerEndpoint);
}

/// <summary>Restarts a node with an empty disk and without peers, so that it forms a cluster of its own at a member's peer address.</summary>
internal sealed class EmptyFounder(TestBed bed, Random random) : IdentityFault(bed, random)
{
    private const int DataDirectoryRefused = 3;
    private const string Marker = "formation.conflict";

    /// <summary>Counts from the end of the startup. The peers call about once a second.</summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(15);

    private Registration? lost;

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        lost = await RegistrationAsync();
        await WipedDisk.ReplaceAsync(Node);
        List<string> alone = [.. Node.Arguments];
        alone.RemoveRange(alone.IndexOf("--peers"), 2);
        Node founder = LaunchStray(Node.Data, Node.Ports.Peer, _ => alone);
        await founder.BecomesReadyAsync(Healing.Bound, cancellationToken);
        await ExpectAsync(
            $"{Node.Id}, with an empty disk and no peers, exits with code {DataDirectoryRefused} and writes {Marker}",
            () =>
                Task.FromResult(
                    founder.ExitCode switch
                    {
                        null => "it is still running",
                        DataDirectoryRefused => File.Exists(Path.Combine(Node.Data, Marker)) ? null : "the file does not exist",
                        int code => $"its exit code is {code}",
                    }
                ),
            ExitTimeout
        );
    }

    protected override Task RepairAsync() => Node.IsRunning ? Task.CompletedTask : RejoinAsync(lost);
}

/// <summary>Starts a second process with the id of a running node, on a copy of its data directory or on an empty one.</summary>
internal sealed class SecondProcess(TestBed bed, Random random, bool isCopy) : IdentityFault(bed, random)
{
    private Registration? original;
    private bool isDisturbed;

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        if (isCopy)
        {
            await DataFiles.CopyAsync(Node, SpareData, cancellationToken);
            await WaitForHealthAsync(); // the node may have been fenced during the copy
        }

        if (!await ExpectMemberAsync("before a second process starts", null))
        {
            return;
        }

        original = await RegistrationAsync() ?? throw new HarnessException($"{Witness.Id} does not list {Node.Id}");
        Node second = LaunchStray(SpareData, null, twin =>
            [.. Node.Arguments.Select(argument => argument.Replace(Node.Peer, twin.Peer, StringComparison.Ordinal))]
        );
        string warning = $"a second node with the id {Node.Id} at {second.Ports.PeerEndpoint}";
        await ExpectAsync($"health names {warning}", async () =>
        {
            await CheckOriginalAsync();
            return await LacksAsync(Witness, "/v1/admin/health", warning);
        });
        await ExpectAsync($"the second process with the id {Node.Id} gives up", async () =>
        {
            await CheckOriginalAsync();
            return second.LoggedSinceLastStart($"another process is running as node {Node.Id}") ? null : "its log does not say so";
        });
    }

    protected override async Task RepairAsync()
    {
        await CheckOriginalAsync();
        if (Directory.Exists(SpareData))
        {
            Directory.Delete(SpareData, recursive: true);
        }
    }

    private async Task CheckOriginalAsync()
    {
        if (original is null || isDisturbed)
        {
            return;
        }

        string? unready = await UnreadyAsync();
        Registration? now = await RegistrationAsync();
        if (unready is not null || now != original)
        {
            isDisturbed = true;
            string seen = unready ?? $"its entry changed from {original} to {now?.ToString() ?? "none"}";
            Bed.ReportViolation($"expected that {Node.Id} stays ready and a member beside a second process with its id, but {seen}");
        }
    }
}

/// <summary>Drains and removes a node, and starts it with its old data. The repair adds the node again.</summary>
internal sealed class RemovedNodeReturns(TestBed bed, Random random) : IdentityFault(bed, random)
{
    /// <summary>Shortens the time after which a node concludes that the cluster has restarted without some voters.</summary>
    private const string ShortRestartWait = "metadata.restart-wait=1s";

    /// <summary>How long the node runs after it has reported its removal: several restart waits.</summary>
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(5);

    private bool isRemoved;

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        if (Plan.Replicas >= Bed.Nodes.Count)
        {
            throw new NoFaultTargetException($"{Node.Id} cannot be drained, because every node holds a replica of each partition");
        }

        if (await Membership.RetireAsync(Bed, Node, Witness, cancellationToken) is { } problem)
        {
            throw new HarnessException($"{Node.Id} could not be removed: {problem}");
        }

        isRemoved = true;
        Dictionary<string, PartitionView> before = await PartitionsAsync();
        Node removed = LaunchStray(Node.Data, Node.Ports.Peer, _ => [.. Node.Arguments, "--set", ShortRestartWait]);
        string reason = $"node {Node.Id} was removed from the cluster";
        await ExpectAsync($"/ready says '{reason}'", () => LacksAsync(removed, "/ready", reason));
        await Task.Delay(WatchTime, cancellationToken);
        foreach ((string name, PartitionView now) in await PartitionsAsync())
        {
            PartitionView was = before[name];
            // The controller periodically returns a partition to its preferred replica.
            bool isBalanced = was.Leader != now.Leader && now.Leader == now.Replicas[0] && now.LeaderEpoch == was.LeaderEpoch + 1;
            if (!isBalanced && (now.Leader != was.Leader || now.LeaderEpoch != was.LeaderEpoch))
            {
                Bed.ReportViolation(
                    $"expected that the removed node {Node.Id} changes no leader, but {name} went from {was.Leader} (epoch {was.LeaderEpoch}) "
                        + $"to {now.Leader ?? "no leader"} (epoch {now.LeaderEpoch})"
                );
            }
        }
    }

    protected override async Task RepairAsync()
    {
        if (isRemoved && await RejoinAsync(null))
        {
            await RunCliAsync("cluster", "add", Node.Id, "--wait");
        }
    }

    private async Task<Dictionary<string, PartitionView>> PartitionsAsync()
    {
        TopicView[] topics = await Task.WhenAll(Plan.Topics.Select(one => Bed.Cluster.TopicAsync(one.Topic, Interrupted)));
        return topics.SelectMany(static topic => topic.Partitions.Select(one => ($"{topic.Name}/{one.Partition}", one))).ToDictionary();
    }
}

/// <summary>Lets a node join once with an empty data directory. With its original directory, the node must then rejoin by itself.</summary>
internal sealed class BootWithoutVolume(TestBed bed, Random random) : IdentityFault(bed, random)
{
    private string Volume => Node.Data + "-volume";

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        Registration? original = await RegistrationAsync();
        await Node.StopAsync();
        Directory.Move(Node.Data, Volume);
        Node.Launch();
        await ExpectMemberAsync("with an empty data directory", original);
    }

    protected override async Task RepairAsync()
    {
        if (!Directory.Exists(Volume))
        {
            return;
        }

        Registration? interim = await RegistrationAsync();
        await Node.StopAsync();
        await WipedDisk.ReplaceAsync(Node);
        Directory.Move(Volume, Node.Data);
        Node.Launch();
        if (!await ExpectMemberAsync("with its original data directory after a boot without it", interim))
        {
            await WipedDisk.ReplaceAsync(Node); // the trial is invalid, and an empty disk lets it reach its remaining checks
        }
    }
}
