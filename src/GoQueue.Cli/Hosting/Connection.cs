using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Hosting;

/// <summary>Opens the client library for a session.</summary>
internal static class Connection
{
    // Long enough for a distant node, and short enough for interactive use.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A client of the session's server. Nothing is opened before the first request.</summary>
    /// <exception cref="CommandFailure">An address or a certificate cannot be used.</exception>
    public static GoQueueClient Open(Session session, CompressionCodec transactionCompression = CompressionCodec.None)
    {
        session.Notices.Detail($"server {session.Server} ({session.ServerSource})");
        try
        {
            return GoQueueClient.Connect(
                Options(session, ConnectTimeout, RequestTimeout) with
                {
                    TransactionCompression = transactionCompression,
                }
            );
        }
        catch (ArgumentException wrong)
        {
            throw CommandFailure.Usage(
                wrong.Message,
                "check the files given by --tls-ca, --tls-cert and --tls-key, and the address given by --server"
            );
        }
    }

    /// <summary>A client for shell completion, which must be quick or silent.</summary>
    public static GoQueueClient OpenBriefly(Session session) =>
        GoQueueClient.Connect(Options(session, TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(800)));

    private static GoQueueClientOptions Options(Session session, TimeSpan connect, TimeSpan request) =>
        new()
        {
            Address = session.Server.ToString(),
            TlsFiles = session.Tls,
            Credential = session.Credential,
            ClientId = "goqueue-cli/" + VersionCommand.Number,
            ConnectTimeout = connect,
            RequestTimeout = request,
        };
}
