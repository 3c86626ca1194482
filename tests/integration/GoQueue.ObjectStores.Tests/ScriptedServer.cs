using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace GoQueue.ObjectStores.Tests;

/// <summary>A loopback HTTP server that sends the given responses in order, and then repeats the last one.</summary>
internal sealed class ScriptedServer : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource stopping = new();
    private readonly Task serving;

    public ScriptedServer(params string[] responses)
    {
        listener.Start();
        serving = ServeAsync(responses);
    }

    public string Endpoint => $"http://{listener.LocalEndpoint}";

    /// <summary>Whether to keep the connection open after the response.</summary>
    public bool Stalls { get; init; }

    public ConcurrentQueue<string> Requests { get; } = new();

    public static string Response(int status, string body = "", string headers = "") =>
        $"HTTP/1.1 {status} Status\r\nConnection: close\r\nContent-Length: {body.Length}\r\n{headers}\r\n{body}";

    public static string Failure(int status, string code) => Response(status, $"<Error><Code>{code}</Code><Message>text</Message></Error>");

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        stopping.Dispose();
    }

    private async Task ServeAsync(string[] responses)
    {
        while (true)
        {
            using TcpClient client = await listener.AcceptTcpClientAsync(stopping.Token);
            Requests.Enqueue(await ReadRequestAsync(client.GetStream()));
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(responses[Math.Min(Requests.Count, responses.Length) - 1]));
            await Task.Delay(Stalls ? Timeout.Infinite : 0, stopping.Token);
        }
    }

    private async Task<string> ReadRequestAsync(NetworkStream stream)
    {
        using StreamReader reader = new(stream, leaveOpen: true);
        StringBuilder request = new();
        char[] body = [];
        while (await reader.ReadLineAsync(stopping.Token) is { Length: > 0 } line)
        {
            request.Append(line).Append('\n');
            body = line.Split(": ") is ["Content-Length", var length] ? new char[int.Parse(length)] : body;
        }

        if (body.Length > 0)
        {
            await stream.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray());
            await reader.ReadBlockAsync(body, stopping.Token);
        }

        return request.Append(body).ToString();
    }
}
