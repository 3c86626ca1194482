using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using GoQueue.Platform;
using GoQueue.Server.Runtime;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Processes;

[Trait("Speed", "Slow")]
public sealed class ServerProcessTests : IDisposable
{
    private readonly TempFolder folder = new();

    private string Data => Path.Combine(folder.Path, "data");

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task It_announces_itself_serves_stops_cleanly_and_starts_again_with_its_data()
    {
        using (ServerProcessHandle server = ServerProcessHandle.StartOn(Data, "--log-format", "json"))
        {
            using HttpClient http = await server.ReadyAsync();
            await PostAsync(http, "/v1/topics", """{"name":"t","partitions":1}""", HttpStatusCode.Created);
            await PostAsync(http, "/v1/topics/t/publish", """{"value":"kept"}""", HttpStatusCode.OK);
            server.Signal("TERM");
            (int code, string rest) = await server.EndAsync();
            Assert.Equal((0, string.Empty), (code, rest));
            Assert.All(server.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries), line =>
                JsonSerializer.Deserialize<JsonElement>(line)
            );
            Assert.Contains("marked clean", server.Errors, StringComparison.Ordinal);
        }

        using ServerProcessHandle again = ServerProcessHandle.StartOn(Data);
        using HttpClient next = await again.ReadyAsync();
        Assert.Equal(["kept"], await ValuesAsync(next));
        again.Signal("INT");
        Assert.Equal(0, (await again.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task A_closed_stop_pipe_stops_it_cleanly()
    {
        using ServerProcessHandle server = ServerProcessHandle.StartOn([(StopPipe.Variable, "1")], Data);
        using HttpClient http = await server.ReadyAsync();

        server.Process.StandardInput.Close();

        Assert.Equal(0, (await server.EndAsync()).ExitCode);
        Assert.Contains("marked clean", server.Errors, StringComparison.Ordinal);
    }

    [UnixFact("SIGHUP")]
    public async Task Sighup_reloads_the_certificates_and_the_node_keeps_running()
    {
        using TempFolder files = new();
        using TestAuthority authority = new(files.Path);
        (string certificate, string key) = authority.Write("server");
        using ServerProcessHandle server = ServerProcessHandle.StartOn(
            Data,
            "--set",
            $"tls.certificate={certificate}",
            "--set",
            $"tls.key={key}"
        );
        using HttpClient http = await server.ReadyAsync();
        (string renewed, string renewedKey) = authority.Write("renewed");
        File.Move(renewed, certificate, overwrite: true);
        File.Move(renewedKey, key, overwrite: true);

        server.Signal("HUP");

        await Eventually.TrueAsync(
            () => server.Errors.Contains("Reloaded the certificate", StringComparison.Ordinal),
            "the node uses the new certificate"
        );
        Assert.Contains("Received SIGHUP", server.Errors, StringComparison.Ordinal);
        server.Signal("TERM");
        Assert.Equal(0, (await server.EndAsync()).ExitCode);
    }

    [UnixFact("SIGINT and SIGHUP")]
    public async Task With_a_stop_pipe_it_ignores_the_signals_of_the_terminal()
    {
        using ServerProcessHandle server = ServerProcessHandle.StartOn([(StopPipe.Variable, "1")], Data);
        using HttpClient http = await server.ReadyAsync();

        server.Signal("INT");
        server.Signal("HUP");
        await PostAsync(http, "/v1/topics", """{"name":"t"}""", HttpStatusCode.Created);
        StopPipe.RequestStop(server.Process);
        server.Process.StandardInput.Close(); // not a second request

        Assert.Equal(0, (await server.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task Killed_in_the_middle_of_a_load_it_keeps_every_acknowledged_message_once_and_in_order()
    {
        ConcurrentQueue<int> acknowledged = new();
        using (ServerProcessHandle server = ServerProcessHandle.StartOn(Data))
        {
            using HttpClient http = await server.ReadyAsync();
            await PostAsync(http, "/v1/topics", """{"name":"t","partitions":1}""", HttpStatusCode.Created);
            await LoadAsync(http, acknowledged, killAfter: 200, server);
            await server.EndAsync();
        }

        using ServerProcessHandle again = ServerProcessHandle.StartOn(Data);
        using HttpClient next = await again.ReadyAsync();
        List<int> stored = [.. (await ValuesAsync(next)).Select(int.Parse)];
        Assert.Equal(stored.Order(), stored);
        Assert.Distinct(stored);
        Assert.Empty(acknowledged.Except(stored));
        await PostAsync(next, "/v1/topics/t/publish", """{"value":"1000000"}""", HttpStatusCode.OK);
    }

    /// <param name="variable">One that takes .NET's own locks away; ours does not depend on them.</param>
    [Theory]
    [InlineData("NOTHING")]
    [InlineData("DOTNET_SYSTEM_IO_DISABLEFILELOCKING")]
    public async Task A_second_start_on_the_same_data_is_refused_and_the_first_goes_on(string variable)
    {
        using ServerProcessHandle first = ServerProcessHandle.StartOn([(variable, "1")], Data);
        using HttpClient http = await first.ReadyAsync();
        using ServerProcessHandle second = ServerProcessHandle.StartOn([(variable, "1")], Data);
        Assert.Equal((ExitCodes.DataDirectoryRefused, string.Empty), await second.EndAsync());
        Assert.Contains("is in use by another process", second.Errors, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri("/ready", UriKind.Relative))).StatusCode);
    }

    [Fact]
    public async Task The_data_of_another_node_is_refused()
    {
        using (ServerProcessHandle first = ServerProcessHandle.StartOn(Data, "--node-id", "alpha"))
        {
            (await first.ReadyAsync()).Dispose();
            first.Signal("TERM");
            Assert.Equal(0, (await first.EndAsync()).ExitCode);
        }

        using ServerProcessHandle other = ServerProcessHandle.StartOn(Data, "--node-id", "beta");
        Assert.Equal(ExitCodes.DataDirectoryRefused, (await other.EndAsync()).ExitCode);
        Assert.Contains("belongs to node 'alpha'", other.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Three_mistakes_in_the_file_are_all_reported_and_nothing_is_made()
    {
        string file = Path.Combine(folder.Path, "goqueue.yaml");
        await File.WriteAllTextAsync(file, $"data: {Data}\nhttp-prot: 1\ngrpc-port: 70000\nstorage:\n  tail-cache: lots\n");
        using ServerProcessHandle server = ServerProcessHandle.Start("--config", file);
        Assert.Equal((ExitCodes.BadConfiguration, string.Empty), await server.EndAsync());
        Assert.Contains("has 3 errors", server.Errors, StringComparison.Ordinal);
        Assert.Contains($"{file}:2", server.Errors, StringComparison.Ordinal);
        Assert.Contains($"{file}:3", server.Errors, StringComparison.Ordinal);
        Assert.Contains($"{file}:5", server.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Data));
    }

    [Fact]
    public async Task A_taken_port_is_said_plainly()
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();
        int port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using ServerProcessHandle server = ServerProcessHandle.Start(
            "--data",
            Data,
            "--http-port",
            port.ToString(),
            "--grpc-port",
            "0",
            "--metrics-port",
            "0",
            "--peer-port",
            "0"
        );
        Assert.Equal(ExitCodes.Failed, (await server.EndAsync()).ExitCode);
        Assert.Contains($"{port}", server.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", server.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--version", "goqueue-server ")]
    [InlineData("--help", "Usage: goqueue-server")]
    [InlineData("--print-config", "http-port: 8080 # default")]
    public async Task Questions_are_answered_on_standard_output(string flag, string expected)
    {
        using ServerProcessHandle server = ServerProcessHandle.Start(flag);
        (int code, string output) = await server.EndAsync();
        Assert.Equal(0, code);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("peer-auth.secret-file=/missing/secret", 0, "the configuration is valid")]
    [InlineData("rack-file=/missing/rack", 0, "the configuration is valid")]
    [InlineData("tls.certificate=/missing/tls.crt", 0, "the configuration is valid")]
    [InlineData("tiering.url=s3://bucket/a tiering.credentials-file=/missing/key backup.locations=s3://bucket/b", 0, "is valid")]
    [InlineData("tls.certificate=/missing/tls.crt tls.client-certificates=required", 2, "requires a CA")]
    [InlineData("log-levl=debug", 2, "did you mean log-level?")]
    [InlineData("groups.heartbeat-interval=50s", 2, "at most half of groups.session-timeout")]
    public async Task Check_config_validates_the_options_without_their_files(string settings, int expectedCode, string expected)
    {
        string[] flags = [.. settings.Split(' ').Select(static one => $"--set={one}")];
        using ServerProcessHandle server = ServerProcessHandle.Start(["--version", "--check-config", .. flags]);
        (int code, string output) = await server.EndAsync();
        Assert.Contains(expected, output + server.Errors, StringComparison.Ordinal);
        Assert.Equal(expectedCode, code);
    }

    [Fact]
    public async Task A_second_signal_ends_it_at_once()
    {
        using ServerProcessHandle server = ServerProcessHandle.StartOn(Data, "--shutdown-timeout", "10m");
        using HttpClient http = await server.ReadyAsync();
        using Socket stuck = new(SocketType.Stream, ProtocolType.Tcp);
        await stuck.ConnectAsync(IPAddress.Loopback, http.BaseAddress!.Port);
        await PostAsync(http, "/v1/topics", """{"name":"t"}""", HttpStatusCode.Created);
        await stuck.SendAsync(
            Encoding.ASCII.GetBytes(
                "POST /v1/topics/t/publish HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\ncontent-type: application/json\r\ncontent-length: 100\r\n\r\n"
            )
        );
        await stuck.ReceiveAsync(new byte[9]); // it reads the body now, which never comes
        server.Signal("TERM");
        await Eventually.TrueAsync(() => server.Errors.Contains("Shutting down", StringComparison.Ordinal), "the first signal is taken");
        server.Signal("TERM");
        Assert.Equal(ExitCodes.Aborted, (await server.EndAsync()).ExitCode);
    }

    /// <summary>Publishes without end from here, while the kill comes from another thread once enough is acknowledged.</summary>
    private static async Task LoadAsync(HttpClient http, ConcurrentQueue<int> acknowledged, int killAfter, ServerProcessHandle server)
    {
        try
        {
            for (int i = 0; ; i++)
            {
                if (i == killAfter)
                {
                    _ = ThreadPool.QueueUserWorkItem(_ => server.Process.Kill());
                }

                await PostAsync(http, "/v1/topics/t/publish", $$"""{"value":{{i}}}""", HttpStatusCode.OK);
                acknowledged.Enqueue(i);
            }
        }
        catch (HttpRequestException)
        {
            // The server is gone: whether the last one was stored is not known, and it was not acknowledged.
        }
    }

    private static async Task PostAsync(HttpClient http, string path, string body, HttpStatusCode expected)
    {
        using StringContent content = new(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await http.PostAsync(new Uri(path, UriKind.Relative), content);
        Assert.Equal(expected, response.StatusCode);
    }

    private static async Task<string[]> ValuesAsync(HttpClient http)
    {
        string text = await http.GetStringAsync(
            new Uri("/v1/topics/t/partitions/0/messages?limit=10000&maxBytes=16777216", UriKind.Relative)
        );
        return
        [
            .. JsonSerializer
                .Deserialize<JsonElement>(text)
                .GetProperty("messages")
                .EnumerateArray()
                .Select(message => message.GetProperty("value").GetString()!),
        ];
    }
}
