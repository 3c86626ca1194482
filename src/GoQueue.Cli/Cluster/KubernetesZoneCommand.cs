using System.CommandLine;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Cluster;

/// <summary>The Helm chart's init container. Before version 1.35, Kubernetes has the zone only on the Node object.</summary>
internal static class KubernetesZoneCommand
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        Argument<string> node = new("node") { Description = "Name of the Kubernetes node." };
        Argument<string> label = new("label") { Description = "The label that contains the zone." };
        Argument<string> account = new("account") { Description = "Directory with the files token and ca.crt." };
        Argument<string> file = new("file") { Description = "The server's rack-file." };
        Command command = new("kubernetes-zone", "Write the zone of a Kubernetes node to a file.") { node, label, account, file };
        tree.Add(cluster, command.Hide(), CommandText.None, async session =>
        {
            JsonNode? found = await GetNodeAsync(session, session.Get(node), session.Get(account));
            if ((string?)found?["metadata"]?["labels"]?[session.Get(label)] is not { Length: > 0 } zone)
            {
                throw CommandFailure.Refused(
                    $"Kubernetes node {session.Get(node)} has no label {session.Get(label)}",
                    "label the node, or change the chart value zones.label"
                );
            }

            await File.WriteAllTextAsync(session.Get(file), zone, session.Cancel);
            session.Notices.Info($"the rack is {zone}");
            return ExitCode.Ok;
        });
    }

    private static async Task<JsonNode?> GetNodeAsync(Session session, string node, string account)
    {
        if (
            session.Environment.Variable("KUBERNETES_SERVICE_HOST") is not { Length: > 0 } host
            || !ushort.TryParse(session.Environment.Variable("KUBERNETES_SERVICE_PORT"), out ushort port)
        )
        {
            throw CommandFailure.Usage("KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set", "run this command in a pod");
        }

        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(Path.Combine(account, "ca.crt"));
        using SocketsHttpHandler handler = new() { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } };
        using HttpClient api = new(handler) { Timeout = TimeSpan.FromSeconds(30) };
        string token = await File.ReadAllTextAsync(Path.Combine(account, "token"), session.Cancel);
        api.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        Uri address = new UriBuilder(Uri.UriSchemeHttps, host, port, $"/api/v1/nodes/{node}").Uri;
        try
        {
            return JsonNode.Parse(await api.GetStringAsync(address, session.Cancel));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or TaskCanceledException { InnerException: TimeoutException })
        {
            throw CommandFailure.Refused(
                $"cannot read {address}: {failure.GetBaseException().Message}",
                "check that the pod can reach the API server, and that its ServiceAccount may get nodes",
                failure
            );
        }
    }
}
