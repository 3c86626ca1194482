using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Peers;

public sealed class PeerTlsTests : IDisposable
{
    private readonly TempFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Nodes_with_certificates_of_one_authority_talk()
    {
        using TestAuthority authority = new(folder.Path, "prod");
        await using PeerNodes nodes = new();
        PeerTransport a = await nodes.StartAsync("a", tls: TlsOf(authority, authority, "a"), silence: TimeSpan.FromSeconds(30));
        PeerTransport b = await nodes.StartAsync("b", tls: TlsOf(authority, authority, "b"), silence: TimeSpan.FromSeconds(30));
        b.OnCall(PeerMessageKind.ReplicaFetch, static (message, _) =>
            ValueTask.FromResult<Result<PeerReply>>(
                new PeerReply(SharedBuffer.CopyOf([7]), [new BufferSlice(message.Payload.Retain(), 0, message.Payload.Length)])
            )
        );
        Func<NodeId, PeerLinkState?> links = PeerNodes.Watch(a);
        a.SetPeers([PeerNodes.AddressOf(b)]);
        await Eventually.TrueAsync(() => links(b.Self) == PeerLinkState.Up, "the link is up");
        byte[] large = RandomNumberGenerator.GetBytes(3 << 20);
        Result<SharedBuffer> reply = await a.CallAsync(
            b.Self,
            PeerMessageKind.ReplicaFetch,
            PeerChannel.Bulk,
            SharedBuffer.CopyOf(large),
            TimeSpan.FromSeconds(20),
            CancellationToken.None
        );
        Assert.True(reply.IsOk, reply.Error.ToString());
        Assert.Equal([7, .. large], reply.Value.Span.ToArray());
        reply.Value.Release();
    }

    [Fact]
    public async Task A_certificate_of_another_authority_is_refused_whichever_side_shows_it()
    {
        using TestAuthority ours = new(folder.Path, "ours");
        using TestAuthority theirs = new(folder.Path, "theirs");
        await using PeerNodes nodes = new();
        PeerTransport good = await nodes.StartAsync("good", tls: TlsOf(ours, ours, "good"));
        // it trusts our authority, ours does not trust its certificate
        PeerTransport bad = await nodes.StartAsync("bad", tls: TlsOf(theirs, ours, "bad"));
        Func<NodeId, PeerLinkState?> fromGood = PeerNodes.Watch(good);
        Func<NodeId, PeerLinkState?> fromBad = PeerNodes.Watch(bad);
        good.SetPeers([PeerNodes.AddressOf(bad)]);
        bad.SetPeers([PeerNodes.AddressOf(good)]);
        await Eventually.TrueAsync(
            () => fromGood(bad.Self) == PeerLinkState.Silent && fromBad(good.Self) == PeerLinkState.Silent,
            "neither gets a link"
        );
        await Eventually.TrueAsync(() => nodes.Log.About("TLS: ").Length > 0, "the log says why");
    }

    [Fact]
    public async Task A_node_without_TLS_gets_no_link_to_a_node_with_it_nor_the_reverse()
    {
        using TestAuthority authority = new(folder.Path, "prod");
        await using PeerNodes nodes = new();
        PeerTransport secured = await nodes.StartAsync("secured", tls: TlsOf(authority, authority, "secured"));
        PeerTransport plain = await nodes.StartAsync("plain");
        Func<NodeId, PeerLinkState?> fromSecured = PeerNodes.Watch(secured);
        Func<NodeId, PeerLinkState?> fromPlain = PeerNodes.Watch(plain);
        secured.SetPeers([PeerNodes.AddressOf(plain)]);
        plain.SetPeers([PeerNodes.AddressOf(secured)]);
        await Eventually.TrueAsync(
            () => fromSecured(plain.Self) == PeerLinkState.Silent && fromPlain(secured.Self) == PeerLinkState.Silent,
            "neither gets a link"
        );
        await Eventually.TrueAsync(() => nodes.Log.About("uses TLS").Length > 0, "the log of the plain one says why");
    }

    [Fact]
    public void Files_that_do_not_fit_are_refused_when_they_are_loaded()
    {
        using TestAuthority authority = new(folder.Path, "prod");
        (string certificate, _) = authority.Write("a");
        (_, string key) = authority.Write("b");
        Assert.Contains("does not match the certificate", Refusal(certificate, key, authority.File), StringComparison.Ordinal);
        Assert.Contains(
            "does not exist",
            Refusal(certificate, Path.Combine(folder.Path, "missing.key"), authority.File),
            StringComparison.Ordinal
        );
        Assert.Contains("no certificate", Refusal(certificate, Path.ChangeExtension(certificate, "key"), key), StringComparison.Ordinal);
    }

    /// <summary>As Kubernetes changes a secret: the files are symbolic links through a folder that is swapped.</summary>
    [UnixFact("symbolic links")]
    public async Task New_files_are_taken_up_when_they_fit_together()
    {
        using TestAuthority old = new(folder.Path, "old");
        using TestAuthority renewed = new(folder.Path, "renewed");
        string mounted = Path.Combine(folder.Path, "..data");
        Directory.CreateSymbolicLink(mounted, Secret(old, "first"));
        string[] files = [.. new[] { "tls.crt", "tls.key", "ca.crt" }.Select(name => Path.Combine(folder.Path, name))];
        Array.ForEach(files, file => File.CreateSymbolicLink(file, Path.Combine("..data", Path.GetFileName(file))));
        PeerTls tls = Load(files[0], files[1], files[2]);
        RecordedLog log = new();

        File.WriteAllText(
            Path.Combine(folder.Path, "first", "tls.key"),
            File.ReadAllText(Path.Combine(Secret(renewed, "second"), "tls.key"))
        );
        tls.Source.Reload(log);
        Assert.Null(tls.Source.Problem); // the certificate may be about to follow
        tls.Source.Reload(log);
        tls.Source.Reload(log);
        Assert.NotNull(tls.Source.Problem);
        Assert.Single(log.About("keeps the current certificate"));

        File.Delete(mounted);
        Directory.CreateSymbolicLink(mounted, "second");
        tls.Source.Reload(log);
        tls.Source.Reload(log);
        Assert.Null(tls.Source.Problem);
        Assert.Single(log.About("Reloaded the certificate"));
        await using PeerNodes nodes = new();
        PeerTransport a = await nodes.StartAsync("a", tls: tls);
        PeerTransport b = await nodes.StartAsync("b", tls: TlsOf(renewed, renewed, "b"));
        Assert.True((await a.ProbeAsync("127.0.0.1", b.Endpoint.Port, CancellationToken.None)).IsOk);
        Assert.True((await b.ProbeAsync("127.0.0.1", a.Endpoint.Port, CancellationToken.None)).IsOk);

        File.Delete(files[2]);
        File.WriteAllText(files[2], old.Certificate.ExportCertificatePem()); // an authority that did not make the certificate
        tls.Source.Reload(log);
        tls.Source.Reload(log);
        Assert.Contains("does not chain to a trusted CA", tls.Source.Problem, StringComparison.Ordinal);
        Assert.True((await a.ProbeAsync("127.0.0.1", b.Endpoint.Port, CancellationToken.None)).IsOk);
    }

    /// <summary>
    /// Whoever is no node gets nothing from the peer port: neither without a certificate, nor with one for clients of another authority.
    /// </summary>
    [Fact]
    public async Task An_ordinary_client_gets_nothing_from_the_peer_port()
    {
        using TestAuthority nodesOnly = new(folder.Path, "nodes");
        using TestAuthority clients = new(folder.Path, "clients");
        await using PeerNodes nodes = new();
        PeerTransport node = await nodes.StartAsync("node", tls: TlsOf(nodesOnly, nodesOnly, "node"));
        (string certificate, string key) = clients.Write("app");
        using X509Certificate2 shown = X509Certificate2.CreateFromPemFile(certificate, key);
        foreach (
            X509CertificateCollection? certificates in new[]
            {
                null,
                new X509CertificateCollection { shown },
            }
        )
        {
            using TcpClient tcp = new();
            await tcp.ConnectAsync(node.Endpoint);
            await using SslStream stream = new(
                tcp.GetStream(),
                leaveInnerStreamOpen: false,
                static (_, theirs, _, _) => theirs is not null,
                (_, _, _, _, _) => certificates?[0]!
            );
            int received = 0;
            try
            {
                await stream.AuthenticateAsClientAsync("localhost", certificates, checkCertificateRevocation: false);
                await stream.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
                received = await stream.ReadAsync(new byte[100]);
            }
            catch (Exception refused) when (refused is IOException or System.Security.Authentication.AuthenticationException)
            {
                // Hung up on, during the handshake or right after it.
            }

            Assert.Equal(0, received);
        }

        await Eventually.TrueAsync(
            () =>
                nodes.Log.About("no certificate was presented").Length > 0 && nodes.Log.About("does not chain to a trusted CA").Length > 0,
            "the log says why"
        );
    }

    private string Secret(TestAuthority authority, string name)
    {
        string secret = Directory.CreateDirectory(Path.Combine(folder.Path, name)).FullName;
        (string certificate, string key) = authority.Write(name);
        File.Move(certificate, Path.Combine(secret, "tls.crt"));
        File.Move(key, Path.Combine(secret, "tls.key"));
        File.Copy(authority.File, Path.Combine(secret, "ca.crt"));
        return secret;
    }

    internal static PeerTls TlsOf(TestAuthority issuer, TestAuthority trusted, string name)
    {
        (string certificate, string key) = issuer.Write(name);
        return Load(certificate, key, trusted.File);
    }

    private static string Refusal(string certificate, string key, string trusted) =>
        Assert.Throws<CertificateException>(() => Load(certificate, key, trusted)).Message;

    private static PeerTls Load(string certificate, string key, string trusted) =>
        PeerTls.Load(new CertificatePaths("peer-tls", certificate, key, null, trusted));
}
