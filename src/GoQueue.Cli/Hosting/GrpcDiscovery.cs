using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using GoQueue.Cli.Values;

namespace GoQueue.Cli.Hosting;

/// <summary>Replaces the <c>http://</c> URL of a node's HTTP listener with the address of its gRPC listener.</summary>
internal static class GrpcDiscovery
{
    private const int MaxIndexBytes = 16 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static async Task<ServerAddresses> ResolveAsync(ServerAddresses given) =>
        given.All.Any(MayBeHttp) ? new ServerAddresses(await Task.WhenAll(given.All.Select(ResolveAsync))) : given;

    private static bool MayBeHttp(ServerAddress address) =>
        address.Scheme == Uri.UriSchemeHttp && address.Port != ServerAddress.DefaultPort;

    /// <summary>Behind a port mapping, another cluster can own the announced port. Both listeners must therefore name one cluster.</summary>
    private static async Task<ServerAddress> ResolveAsync(ServerAddress given) =>
        MayBeHttp(given)
        && await ReadIndexAsync(given, HttpVersion.Version11) is { } http
        && await ReadIndexAsync(given with { Port = http.GrpcPort }, HttpVersion.Version20) is { } grpc
        && grpc.Fingerprint == http.Fingerprint
            ? given with
            {
                Port = http.GrpcPort,
            }
            : given;

    private static async Task<(int GrpcPort, string? Fingerprint)?> ReadIndexAsync(ServerAddress address, Version version)
    {
        using SocketsHttpHandler handler = new() { AllowAutoRedirect = false, UseProxy = false };
        using HttpClient client = new(handler)
        {
            Timeout = Timeout,
            MaxResponseContentBufferSize = MaxIndexBytes,
            DefaultRequestVersion = version,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        try
        {
            using JsonDocument index = JsonDocument.Parse(await client.GetByteArrayAsync(new Uri($"http://{address}/")));
            return (index.RootElement.GetProperty("grpcPort").GetUInt16(), index.RootElement.GetProperty("clusterFingerprint").GetString());
        }
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or SocketException
                        or OperationCanceledException
                        or JsonException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or FormatException
            )
        {
            return null; // The command's own request reports the failure.
        }
    }
}
