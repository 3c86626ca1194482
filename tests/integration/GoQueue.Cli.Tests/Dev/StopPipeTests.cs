using System.Diagnostics;
using GoQueue.Cli.Dev;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Dev;

/// <summary>Starts and stops the real server as <c>goqueue dev</c> does on macOS and Windows.</summary>
[Trait("Speed", "Slow")]
public sealed class StopPipeTests
{
    [Fact]
    public async Task A_server_without_the_launcher_stops_gracefully()
    {
        using TempFolder folder = new();
        string[] ports = ["--bind", "127.0.0.1", "--http-port", "0", "--grpc-port", "0", "--metrics-port", "0", "--peer-port", "0"];
        ServerExecutable executable = ServerExecutable.Find(AppContext.BaseDirectory, static _ => null);
        ProcessStartInfo start = executable.Start(["--data", folder.Path, .. ports], usesLauncher: false);
        using DevServer server = await DevServer.StartAsync(start, log: null);
        await Eventually.TrueAsync(() => server.Ready.IsCompleted, "the server is ready");

        server.Terminate();

        await Eventually.TrueAsync(() => server.Ended.IsCompleted, "the server has exited");
        Assert.Equal(0, await server.Ended);
        Assert.Contains(server.LastLines, static line => line.Contains("marked clean", StringComparison.Ordinal));
    }
}
