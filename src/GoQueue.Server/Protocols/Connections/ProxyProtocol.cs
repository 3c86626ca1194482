using System.IO.Pipelines;
using System.Net;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Connection middleware that replaces a trusted proxy's address with the one in its <see cref="ProxyHeader"/>. The header is required:
/// if it were optional, a client could send its own through a proxy that adds none.
/// </summary>
internal sealed class ProxyProtocol(ServerOptions options, ILoggerFactory logging)
{
    private readonly ILogger log = logging.CreateLogger("GoQueue.Server");

    public async Task AcceptAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (connection.RemoteEndPoint is IPEndPoint proxy && options.Proxies.Contains(proxy))
        {
            if (await ReadAsync(connection.Transport.Input, proxy) is not { } header)
            {
                return;
            }

            if (header.Client is { } client)
            {
                connection.RemoteEndPoint = new IPEndPoint(TrustedProxies.ClientOf(proxy.Address, client.Address), client.Port);
            }
        }

        await next(connection);
    }

    private async Task<ProxyHeader?> ReadAsync(PipeReader input, IPEndPoint proxy)
    {
        using CancellationTokenSource timeout = new(options.Http.HeaderTimeout);
        try
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(timeout.Token);
                if (ProxyHeader.Parse(read.Buffer) is { } header)
                {
                    input.AdvanceTo(read.Buffer.GetPosition(header.Length));
                    return header;
                }

                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            } while (!read.IsCompleted);
        }
        catch (InvalidDataException invalid)
        {
            Log.InvalidProxyHeader(log, proxy, invalid.Message);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // A TCP health check sends no data.
        }

        return null;
    }
}
