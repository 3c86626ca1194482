using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Peers.Protocol;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Peers;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Formation;

/// <summary>Whole nodes with authentication on: which of them accept a peer without a credential.</summary>
public sealed class PeerPortGuardTests : IAsyncLifetime, IDisposable
{
    private const string Auth = "auth.enabled=true";

    private readonly TempFolder folder = new();
    private readonly PeerNodes strangers = new();
    private readonly TestNode?[] nodes = new TestNode?[3];
    private readonly int[] ports = FreePorts(3);

    private string Secret => $"peer-auth.secret-file={Path.Combine(folder.Path, "cluster.secret")}";

    public async Task InitializeAsync()
    {
        string path = Path.Combine(folder.Path, "cluster.secret");
        await File.WriteAllTextAsync(path, new string('s', 32));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    public async Task DisposeAsync()
    {
        await strangers.DisposeAsync();
        await Task.WhenAll(nodes.OfType<TestNode>().Select(static node => node.DisposeAsync().AsTask()));
    }

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_single_node_accepts_no_peer_and_reports_no_warning(bool hasEarlierData)
    {
        if (hasEarlierData)
        {
            await (await TestNode.StartAsync(folder: DataOf(0))).DisposeAsync();
        }

        nodes[0] = await TestNode.StartAsync([Auth, $"peer-port={ports[0]}"], folder: DataOf(0));

        Assert.False(await AcceptsStrangerAsync(0));
        Assert.Empty(await WarningsAsync(0));
    }

    [Theory]
    [InlineData("peers=node-1=127.0.0.1:1,node-2=127.0.0.1:2")]
    [InlineData("seed-dns=localhost:1")]
    public void A_new_cluster_without_a_credential_does_not_start(string discovery)
    {
        ServerOptions options = TestNode.Options(folder.Path, [Auth, discovery]);
        PeerPortGuard guard = new(options, TimeProvider.System, strangers.Log);

        StartupException refused = Assert.Throws<StartupException>(() =>
            guard.Open(new PhysicalLogDirectory(folder.Path), null, isNew: true)
        );

        Assert.Equal(ExitCodes.BadConfiguration, refused.ExitCode);
        Assert.Contains("peer-auth.secret-file", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_cluster_forms_with_a_secret_and_accepts_no_stranger()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => RestartAsync(node, Auth, Secret)));

        for (int node = 0; node < 3; node++)
        {
            Assert.False(await AcceptsStrangerAsync(node));
            Assert.Empty(await WarningsAsync(node));
        }
    }

    /// <summary>The cluster starts without authentication, so its data directories have no marker, as after an upgrade.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_existing_cluster_reports_its_open_port_and_closes_it_after_a_rolling_restart_with_a_secret()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => RestartAsync(node)));
        await RestartAsync(0, Auth);
        await ServesAsync(0);
        Assert.Contains("peer port of node n0 is open", Assert.Single(await WarningsAsync(0)), StringComparison.Ordinal);
        JsonElement health = (await nodes[0]!.SendAsync("GET", "/v1/admin/health")).Json;
        Assert.Contains("peer-auth.secret-file", health.GetProperty("problems").ToString(), StringComparison.Ordinal);
        Assert.Equal(ErrorCode.Unauthenticated, await AskToJoinAsync(0));

        for (int node = 0; node < 3; node++)
        {
            Assert.Single(await WarningsAsync(0));
            await RestartAsync(node, Auth, Secret);
            await ServesAsync(node);
        }

        for (int node = 0; node < 3; node++)
        {
            await Eventually.TrueAsync(() => File.Exists(Path.Combine(DataOf(node), PeerPortGuard.MarkerName)), "the port closes");
            Assert.False(await AcceptsStrangerAsync(node));
            Assert.Empty(await WarningsAsync(node));
        }

        // The restarted node cannot reach n2, and must not wait for it with an open port.
        await StopAsync(2);
        await RestartAsync(0, Auth, Secret);
        Assert.False(await AcceptsStrangerAsync(0));
    }

    /// <summary>Below the ephemeral range, so that no outgoing connection takes a port while its node restarts.</summary>
    internal static int[] FreePorts(int count) => [.. Enumerable.Range(Random.Shared.Next(12_000, 19_000), 1000).Where(IsFree).Take(count)];

    private static bool IsFree(int port)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private string DataOf(int node) => Path.Combine(folder.Path, $"n{node}");

    private async Task StopAsync(int node)
    {
        if (Interlocked.Exchange(ref nodes[node], null) is { } running)
        {
            await running.DisposeAsync();
        }
    }

    private async Task RestartAsync(int node, params string[] settings)
    {
        await StopAsync(node);
        string peers = string.Join(',', ports.Select(static (port, index) => $"n{index}=127.0.0.1:{port}"));
        TestNode started = await TestNode.StartAsync(
            [$"node-id=n{node}", $"peer-port={ports[node]}", $"peers={peers}", .. settings],
            folder: DataOf(node)
        );
        nodes[node] = started;
        if (settings.Contains(Auth))
        {
            string key = await File.ReadAllTextAsync(Path.Combine(DataOf(node), "admin.key"));
            started.Http.DefaultRequestHeaders.Authorization = new("Bearer", key.Trim());
        }
    }

    /// <summary>Waits until the node is ready and sees a controller and no fenced broker.</summary>
    private Task ServesAsync(int node) =>
        Eventually.TrueAsync(
            async () =>
                (await nodes[node]!.SendAsync("GET", "/ready")).Status == HttpStatusCode.OK
                && (await nodes[node]!.SendAsync("GET", "/v1/admin/health")).Json.GetProperty("healthy").GetBoolean(),
            $"n{node} reports a healthy cluster"
        );

    private async Task<string[]> WarningsAsync(int node) =>
        (await nodes[node]!.SendAsync("GET", "/health")).Json.TryGetProperty("warnings", out JsonElement warnings)
            ? [.. warnings.EnumerateArray().Select(static warning => warning.GetString()!)]
            : [];

    private async Task<bool> AcceptsStrangerAsync(int node)
    {
        PeerTransport stranger = await strangers.StartAsync("guest", silence: TimeSpan.FromSeconds(30));
        Result<PeerIdentity> probe = await stranger.ProbeAsync("127.0.0.1", ports[node], CancellationToken.None);
        Assert.True(probe.IsOk || probe.Error.Detail.Contains("requires a credential", StringComparison.Ordinal), probe.Error.Detail);
        return probe.IsOk;
    }

    private async Task<ErrorCode> AskToJoinAsync(int node)
    {
        PeerTransport stranger = await strangers.StartAsync("joiner");
        NodeId member = new($"n{node}");
        stranger.SetPeers([new PeerAddress(member, "127.0.0.1", ports[node])]);
        ErrorCode code = ErrorCode.None;
        await Eventually.TrueAsync(
            async () =>
            {
                Result<SharedBuffer> response = await stranger.CallAsync(
                    member,
                    PeerMessageKind.FormationGenesis,
                    PeerChannel.Request,
                    SharedBuffer.Rent(0),
                    TimeSpan.FromSeconds(30),
                    default
                );
                code = response.Error.Code;
                return code is not (ErrorCode.Unreachable or ErrorCode.OutcomeUnknown);
            },
            "the request to join gets a response"
        );
        return code;
    }
}
