using System.Net.Sockets;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Peers;

/// <summary>The secret file, and the challenge-response between transports on loopback.</summary>
public sealed class ClusterSecretTests : IDisposable
{
    private const string Old = "old-0123456789abcdef0123456789abcdef";
    private const string New = "new-0123456789abcdef0123456789abcdef";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly PeerIdentity Caller = new(
        new NodeId("caller"),
        Guid.NewGuid(),
        null,
        PeerIdentity.SecretFeature,
        string.Empty,
        1
    );

    private readonly TempFolder folder = new();
    private readonly RecordedLog log = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(Old, Old, true)]
    [InlineData(Old + "\n" + New, New, true)]
    [InlineData(New, Old + "\n" + New, true)]
    [InlineData(Old, New, false)]
    [InlineData(Old, null, false)]
    [InlineData(null, Old, false)]
    public async Task Nodes_connect_only_if_they_share_a_secret(string? ofCaller, string? ofListener, bool connects)
    {
        await using PeerNodes nodes = new();
        PeerTransport caller = await nodes.StartAsync("a", gate: GateOf("a", ofCaller), silence: Timeout);
        PeerTransport listener = await nodes.StartAsync("b", gate: GateOf("b", ofListener), silence: Timeout);
        Func<NodeId, PeerLinkState?> links = PeerNodes.Watch(caller);

        caller.SetPeers([PeerNodes.AddressOf(listener)]);

        await Eventually.TrueAsync(() => links(listener.Self) is not null, "the first attempt ends");
        Assert.Equal(connects ? PeerLinkState.Up : PeerLinkState.Silent, links(listener.Self));
        Assert.Equal(connects, (await caller.ProbeAsync("127.0.0.1", listener.Endpoint.Port, CancellationToken.None)).IsOk);
        Assert.Equal(connects, nodes.Log.About("peer-auth.secret-file").Length == 0);
        Assert.Empty(nodes.Log.About("0123456789abcdef"));
    }

    [Fact]
    public async Task A_recorded_response_is_rejected_on_a_second_connection()
    {
        await using PeerNodes nodes = new();
        PeerTransport listener = await nodes.StartAsync("b", gate: GateOf("b", Old), silence: Timeout);
        byte[] hello = Greeting.Write(new Hello(2, 2, HelloPurpose.Probe, PeerChannel.Control, 0, Caller, null));

        await using PeerWire first = await ConnectAsync(listener);
        byte[] challenge = Greeting.ReadStep(await ExchangeAsync(first, hello), SecretStep.Challenge)!;
        byte[] nonce = new byte[32];
        byte[] signed = [.. "goqueue peer caller 1"u8, .. challenge, .. nonce, .. hello];
        byte[] mac = System.Security.Cryptography.HMACSHA256.HashData(Encoding.ASCII.GetBytes(Old), signed);
        byte[] response = Greeting.Write(SecretStep.Response, [.. nonce, .. mac]);
        Assert.NotNull(Greeting.ReadStep(await ExchangeAsync(first, response), SecretStep.Proof));

        await using PeerWire second = await ConnectAsync(listener);
        await ExchangeAsync(second, hello);
        Assert.True(Greeting.TryReadWelcome(await ExchangeAsync(second, response), out Welcome? refusal));
        Assert.Equal((HandshakeRejectionReason.Unauthenticated, null), (refusal.Reason, refusal.Sender));
    }

    [Fact]
    public async Task A_listener_that_echoes_the_callers_mac_is_rejected_and_never_sees_the_secret()
    {
        await using PeerNodes nodes = new();
        PeerTransport caller = await nodes.StartAsync("a", gate: GateOf("a", Old), silence: Timeout);
        using TcpListener impostor = new(System.Net.IPAddress.Loopback, 0);
        impostor.Start();

        Task<Result<PeerIdentity>> probe = caller.ProbeAsync("127.0.0.1", ((System.Net.IPEndPoint)impostor.LocalEndpoint).Port, default);
        await using SocketWire wire = new(await impostor.AcceptSocketAsync());
        byte[] hello = (await Handshake.ReadAsync(wire, default)).Bytes!;
        byte[] sent = await ExchangeAsync(wire, Greeting.Write(SecretStep.Challenge, new byte[32]));
        await Handshake.SendAsync(wire, Greeting.Write(SecretStep.Proof, Greeting.ReadStep(sent, SecretStep.Response).AsSpan(32)));

        Assert.Contains("invalid proof", (await probe).Error.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain(Old, Encoding.Latin1.GetString([.. hello, .. sent]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Removing_a_secret_disconnects_the_nodes_that_have_no_other_and_keeps_the_rest()
    {
        await using PeerNodes nodes = new();
        PeerGate gate = GateOf("b", Old + "\n" + New);
        PeerTransport listener = await nodes.StartAsync("b", gate: gate);
        PeerTransport rotated = await nodes.StartAsync("a", gate: GateOf("a", Old + "\n" + New));
        PeerTransport stale = await nodes.StartAsync("c", gate: GateOf("c", Old));
        listener.OnCall(PeerMessageKind.NodeFigures, static (_, _) => new(new PeerReply(SharedBuffer.Rent(0))));
        rotated.SetPeers([PeerNodes.AddressOf(listener)]);
        stale.SetPeers([PeerNodes.AddressOf(listener)]);
        await Eventually.TrueAsync(async () => await CallsAsync(rotated, listener) && await CallsAsync(stale, listener), "both connect");

        Write("b", New);
        gate.Secrets!.Reload(log);
        gate.Secrets.Reload(log);

        await Eventually.TrueAsync(() => nodes.Log.About("no cluster secret in common").Length > 0, "the stale node is rejected");
        Assert.False(await CallsAsync(stale, listener));
        await Eventually.TrueAsync(() => CallsAsync(rotated, listener), "the rotated node is connected");
    }

    [Fact]
    public void An_unusable_file_leaves_the_secrets_in_place()
    {
        ClusterSecretFile file = GateOf("a", Old).Secrets!;
        ClusterSecret before = Assert.Single(file.Current);

        Write("a", "short");
        file.Reload(log);
        file.Reload(log);

        Assert.Same(before, Assert.Single(file.Current));
        Assert.False(before.IsRevoked);
        Assert.Contains("shorter than 32", file.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Byte_order_marks_line_endings_spaces_and_comments_do_not_change_the_secret()
    {
        foreach (Encoding encoding in new[] { Encoding.ASCII, Encoding.UTF8, Encoding.Unicode })
        {
            string path = Path.Combine(folder.Path, "saved");
            File.WriteAllText(path, $"# a comment that is longer than a secret has to be\r\n  {Old} \r\n\r\n", encoding);
            Assert.True(Assert.Single(ClusterSecretFile.Load(path, out _)!.Current).IsSameAs(new ClusterSecret(Old)));
        }
    }

    [Theory]
    [InlineData(null, "does not exist")]
    [InlineData("\n", "contains no secret")]
    [InlineData("0123456789abcdef", "shorter than 32")]
    [InlineData(Old + "\n" + Old + "\n" + Old + "\n" + Old + "\n" + Old, "the limit is 4")]
    public void A_bad_file_stops_the_start_without_showing_a_secret(string? content, string expected)
    {
        string problem = Assert.Single(Load(content is null ? Old : Write("a", content)).Problems);

        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("0123456789abcdef", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_printed_configuration_shows_the_path_and_not_the_secret()
    {
        string printed = Load(Write("cluster.secret", Old)).Values.ToYaml();

        Assert.Contains("cluster.secret", printed, StringComparison.Ordinal);
        Assert.DoesNotContain(Old, printed, StringComparison.Ordinal);
    }

    private static ConfigurationOutcome Load(string path) =>
        ConfigurationLoader.Load(["--set", $"peer-auth.secret-file={path}"], new Dictionary<string, string>(StringComparer.Ordinal));

    private static async Task<bool> CallsAsync(PeerTransport from, PeerTransport to)
    {
        Result<SharedBuffer> reply = await from.CallAsync(
            to.Self,
            PeerMessageKind.NodeFigures,
            PeerChannel.Request,
            SharedBuffer.Rent(0),
            Timeout,
            CancellationToken.None
        );
        if (reply.IsOk)
        {
            reply.Value.Release();
        }

        return reply.IsOk;
    }

    private static async Task<PeerWire> ConnectAsync(PeerTransport to)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(to.Endpoint);
        return new SocketWire(socket);
    }

    private static async Task<byte[]> ExchangeAsync(PeerWire wire, byte[] message)
    {
        await Handshake.SendAsync(wire, message);
        return (await Handshake.ReadAsync(wire, CancellationToken.None)).Bytes!;
    }

    private PeerGate GateOf(string node, string? secrets) =>
        secrets is null ? PeerGate.Open : new PeerGate(ClusterSecretFile.Load(Write(node, secrets), out _), needsSecret: true);

    private string Write(string name, string content)
    {
        string path = Path.Combine(folder.Path, name);
        File.WriteAllText(path, content);
        return path;
    }
}
