using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using GoQueue.Server.Runtime;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Processes;

/// <summary>A process that may open few files keeps some for itself, whatever callers and partitions want.</summary>
public sealed class HandleLimitTests : IDisposable
{
    private const int Limit = 500;

    private readonly TempFolder folder = new();
    private readonly List<Socket> idle = [];

    public void Dispose()
    {
        idle.ForEach(socket => socket.Dispose());
        folder.Dispose();
    }

    [LinuxFact("/proc/self/limits")]
    [Trait("Speed", "Slow")]
    public async Task More_callers_and_partitions_than_handles_do_not_stop_it()
    {
        using ServerProcessHandle server = ServerProcessHandle.Start(
            [],
            ServerProcessHandle.OnFreePorts(Path.Combine(folder.Path, "data")),
            Limit
        );
        using HttpClient http = await server.ReadyAsync();
        Assert.Equal(
            HttpStatusCode.Created,
            (
                await http.PostAsJsonAsync(
                    "/v1/topics",
                    new
                    {
                        name = "t",
                        partitions = Limit / 2,
                        settings = new { flushMode = "none" },
                    }
                )
            ).StatusCode
        );
        for (int i = 0; i < Limit; i++)
        {
            Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            idle.Add(socket);
            await socket.ConnectAsync(IPAddress.Loopback, http.BaseAddress!.Port);
        }

        for (int partition = 0; partition < Limit / 2; partition++)
        {
            using HttpResponseMessage published = await http.PostAsJsonAsync("/v1/topics/t/publish", new { value = "a", partition });
            Assert.Equal(HttpStatusCode.OK, published.StatusCode);
        }

        using HttpClient late = new() { BaseAddress = http.BaseAddress };
        using HttpResponseMessage refused = await late.GetAsync(new Uri("/health", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        Assert.Contains($"limit of {Limit} open files", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        JsonElement health = await http.GetFromJsonAsync<JsonElement>("/health");
        Assert.Contains("connections", health.GetProperty("reasons")[0].GetString(), StringComparison.Ordinal);
        server.Signal("TERM");
        Assert.Equal(0, (await server.EndAsync()).ExitCode);
    }

    /// <summary>Connections come faster than those without a place are told so and closed.</summary>
    [LinuxFact("/proc/self/limits")]
    [Trait("Speed", "Slow")]
    public async Task A_burst_of_callers_does_not_take_the_last_handle()
    {
        using ServerProcessHandle server = ServerProcessHandle.Start(
            [],
            ServerProcessHandle.OnFreePorts(Path.Combine(folder.Path, "data")),
            Limit
        );
        using HttpClient http = await server.ReadyAsync();
        Assert.Equal(
            HttpStatusCode.Created,
            (
                await http.PostAsJsonAsync(
                    "/v1/topics",
                    new
                    {
                        name = "t",
                        partitions = 20,
                        settings = new { flushMode = "none" },
                    }
                )
            ).StatusCode
        );
        IPEndPoint address = new(IPAddress.Loopback, http.BaseAddress!.Port);
        for (int burst = 0; burst < 8; burst++)
        {
            ConcurrentBag<Socket> callers = [];
            Parallel.For(0, 2 * Limit, _ => callers.Add(BeginToConnect(address)));
            using HttpResponseMessage published = await http.PostAsJsonAsync(
                "/v1/topics/t/publish",
                new { value = "a", partition = burst }
            );
            Assert.Equal(HttpStatusCode.OK, published.StatusCode);
            callers.ToList().ForEach(static caller => caller.Dispose());
        }

        server.Signal("TERM");
        Assert.Equal(0, (await server.EndAsync()).ExitCode);
    }

    /// <summary>At this limit, the connections reach the reserved descriptors before they reach the connection limit.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_connection_that_would_use_a_reserved_descriptor_receives_the_reason()
    {
        const int TightLimit = 360;
        const int Excess = 100;
        using ServerProcessHandle server = ServerProcessHandle.Start(
            [],
            ServerProcessHandle.OnFreePorts(Path.Combine(folder.Path, "data")),
            TightLimit
        );
        using HttpClient http = await server.ReadyAsync();
        using HttpResponseMessage created = await http.PostAsJsonAsync("/v1/topics", new { name = "t", partitions = 1 });
        Assert.Equal(HttpStatusCode.Created, created.StatusCode); // the request loads libraries, which use descriptors
        for (int i = 0; i < FileDescriptorBudget.Of(TightLimit, int.MaxValue).Connections + Excess; i++)
        {
            Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            idle.Add(socket);
            await socket.ConnectAsync(IPAddress.Loopback, http.BaseAddress!.Port);
        }

        IEnumerable<Socket> rejected = idle.Where(static socket => socket.Poll(0, SelectMode.SelectRead));
        await Eventually.TrueAsync(() => rejected.Count() >= Excess, "the node rejects the excess connections");
        foreach (Socket socket in rejected)
        {
            using StreamReader reader = new(new NetworkStream(socket));
            string response = await reader.ReadToEndAsync();
            Assert.StartsWith("HTTP/1.1 503", response, StringComparison.Ordinal);
            Assert.Contains($"limit of {TightLimit} open files", response, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(500, 10_000)]
    [InlineData(1024, 10_000)]
    [InlineData(20_000, 10_000)]
    [InlineData(1 << 20, 10_000)]
    [InlineData(int.MaxValue, 1_000_000)]
    [InlineData(64, 10_000)]
    public void Connections_and_files_leave_a_reserve(int limit, int wanted)
    {
        FileDescriptorBudget shares = FileDescriptorBudget.Of(limit, wanted);
        Assert.InRange(shares.Connections, 1, wanted);
        Assert.InRange(shares.Files, 1, int.MaxValue);
        Assert.True((long)shares.Connections + (2L * shares.Files) <= limit - Math.Min(350, limit / 2), shares.ToString());
    }

    [Theory]
    [InlineData("Max processes  1 1 processes\nMax open files            1024                 524288               files     \n", 1024)]
    [InlineData("Max open files            unlimited            unlimited            files     \n", int.MaxValue)]
    [InlineData("", int.MaxValue)]
    public void The_limit_is_read_from_the_words_of_the_kernel(string limits, int expected) =>
        Assert.Equal(expected, FileDescriptorBudget.Read(limits));

    private static Socket BeginToConnect(IPEndPoint address)
    {
        Socket caller = new(SocketType.Stream, ProtocolType.Tcp) { Blocking = false, LingerState = new LingerOption(true, 0) };
        try
        {
            caller.Connect(address);
        }
        catch (SocketException notYet) when (notYet.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // the system goes on with it
        }

        return caller;
    }
}
