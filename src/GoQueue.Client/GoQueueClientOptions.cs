using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using GoQueue.Certificates;
using GoQueue.Client.Transport.Tls;
using GoQueue.Core.Text;
using Microsoft.Extensions.Logging;

namespace GoQueue.Client;

/// <summary>Connection options of a client. Validated by <see cref="GoQueueClient.Connect(GoQueueClientOptions)"/>.</summary>
public sealed record GoQueueClientOptions
{
    /// <summary>
    /// The gRPC address of a node: <c>host:port</c> or <c>http://host:port</c> for HTTP/2 without TLS, or <c>https://host:port</c> for TLS.
    /// The default port is 9000. Enclose an IPv6 address in brackets if it has a port. To list several nodes of one cluster, separate them
    /// with commas; either all or none must use TLS. The client discovers the other nodes from the first that responds, so extra addresses
    /// help only if a node is down at startup.
    /// </summary>
    public required string Address { get; init; }

    /// <summary>
    /// Sent as the user agent, so that an operator can tell clients apart. Printable ASCII. Default <c>goqueue-dotnet</c>.
    /// </summary>
    public string ClientId { get; init; } = "goqueue-dotnet";

    /// <summary>
    /// The credential used to authenticate, if the cluster requires one. Null sends none. Without TLS, the credential is sent in clear
    /// text.
    /// </summary>
    public GoQueueCredential? Credential { get; init; }

    /// <summary>
    /// The timeout of one administrative call. It also limits the wait for the response to a batch, after which the client reopens the
    /// stream. Default 30 s; above zero, at most a day.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The compression codec for messages that are published in transactions. Default none.</summary>
    public Core.Records.CompressionCodec TransactionCompression { get; init; }

    /// <summary>The timeout for opening a connection, including the TLS handshake. Default 5 s; above zero, at most a day.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Topic metadata older than this is refreshed on its next use. Default 5 minutes; above zero.</summary>
    public TimeSpan MetadataMaxAge { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The initial retry backoff. It doubles up to <see cref="RetryBackoffMax"/>, and each wait is randomized between half and all of it.
    /// Default 50 ms.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum retry backoff. Default 2 s; at least <see cref="RetryBackoff"/>.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The CA and client certificate files, for <c>https</c> addresses only. Default: the system's trusted CAs and no client certificate.
    /// </summary>
    public TlsFiles? TlsFiles { get; init; }

    /// <summary>An alternative to <see cref="TlsFiles"/> that configures certificates and validation with the .NET TLS options.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>The clock for all timers, deadlines and timestamps of this client. Default: the system clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives log events for connection loss, retries, rebalances and handler failures. Default: no logging.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>
    /// Whether the client sends every request to <see cref="Address"/> and ignores the addresses that the nodes advertise. The node at
    /// that address forwards requests to the partition leaders. Default false: the client does so only if no advertised address responds.
    /// </summary>
    public bool DirectConnection { get; init; }

    /// <summary>
    /// Whether message traffic uses <see cref="HttpClient"/>, like all other calls, instead of the client's faster built-in HTTP/2. The
    /// <see cref="AppContext"/> switch <c>GoQueue.Client.UseHttpClient</c> enables this for the whole process.
    /// </summary>
    internal bool UsesHttpClient { get; init; } = AppContext.TryGetSwitch("GoQueue.Client.UseHttpClient", out bool isOn) && isOn;

    /// <summary>
    /// Parses an address, or a connection string such as <c>Address=https://n1:9000,https://n2:9000;ApiKeyFile=/run/secrets/key</c>.
    /// </summary>
    /// <exception cref="ArgumentException">The syntax, a key or a value is invalid. The message names the key.</exception>
    public static GoQueueClientOptions Parse(string connectionString)
    {
        try
        {
            GoQueueClientOptions options = ConnectionSettings.Apply(new GoQueueClientOptions { Address = "" }, connectionString);
            options.Validate();
            return options;
        }
        catch (FormatException invalid)
        {
            throw new ArgumentException($"Invalid connection string: {invalid.Message}", invalid);
        }
    }

    /// <summary>Validates the options and returns the addresses as absolute URIs. All errors are reported together.</summary>
    /// <exception cref="ArgumentException">An option is outside its bounds.</exception>
    internal IReadOnlyList<Uri> Validate()
    {
        OptionValidationErrors errors = new();
        List<Uri> addresses = [];
        string shown = Secrets.RedactAddress(Address);
        foreach (string one in Address.Split(',', StringSplitOptions.TrimEntries))
        {
            bool isAddress = TryParseAddress(one, out Uri? uri);
            errors.Unless(
                isAddress,
                $"Address '{(shown == Address ? one : shown)}' is not host:port, http://host:port or https://host:port"
            );
            if (isAddress && !addresses.Contains(uri!))
            {
                addresses.Add(uri!);
            }
        }

        errors.Unless(addresses.Select(uri => uri.Scheme).Distinct().Count() <= 1, $"Address '{shown}' mixes TLS and non-TLS addresses");
        errors.Unless(
            ClientId.Length > 0 && ClientId.All(c => c is > ' ' and <= '~'),
            $"ClientId '{Secrets.RedactAddress(ClientId)}' must consist of printable ASCII characters without spaces"
        );
        errors.Unless(Secrets.Redact(ClientId) == ClientId, "ClientId contains a credential; separate settings with semicolons");
        errors.Unless(!DirectConnection || addresses.Count <= 1, $"{nameof(DirectConnection)} requires a single address");
        errors.Unless(Enum.IsDefined(TransactionCompression), $"{nameof(TransactionCompression)} is not a valid value");
        errors.UnlessDuration(RequestTimeout, nameof(RequestTimeout));
        errors.UnlessDuration(ConnectTimeout, nameof(ConnectTimeout));
        errors.Unless(MetadataMaxAge > TimeSpan.Zero, $"{nameof(MetadataMaxAge)} must be greater than zero");
        errors.UnlessDuration(RetryBackoff, nameof(RetryBackoff));
        errors.UnlessDuration(RetryBackoffMax, nameof(RetryBackoffMax));
        errors.Unless(
            RetryBackoffMax >= RetryBackoff,
            $"{nameof(RetryBackoffMax)} {RetryBackoffMax} is less than {nameof(RetryBackoff)} {RetryBackoff}"
        );
        errors.Unless(TlsFiles is null || Tls is null, $"{nameof(TlsFiles)} and {nameof(Tls)} are both set; set only one of them");
        errors.Unless(
            TlsFiles is null || addresses.Exists(static uri => uri.Scheme == Uri.UriSchemeHttps),
            $"{nameof(TlsFiles)} is set, but Address '{shown}' does not use TLS: use https://"
        );
        errors.Throw(nameof(GoQueueClientOptions));
        return addresses;
    }

    /// <summary>Returns a copy with the TLS files loaded.</summary>
    /// <exception cref="ArgumentException">A TLS file is unusable.</exception>
    internal GoQueueClientOptions WithFilesRead()
    {
        try
        {
            return this with { Tls = Tls ?? ClientTls.Of(TlsFiles ?? new TlsFiles()) };
        }
        catch (CertificateException wrong)
        {
            throw new ArgumentException(wrong.Message, wrong);
        }
    }

    private static bool TryParseAddress(string address, out Uri? uri)
    {
        bool isBareIpv6 =
            IPAddress.TryParse(address, out IPAddress? ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 && !address.StartsWith('[');
        string text =
            isBareIpv6 ? $"http://[{address}]"
            : address.Contains("://", StringComparison.Ordinal) ? address
            : "http://" + address;
        if (!Uri.TryCreate(text, UriKind.Absolute, out uri) || uri.Scheme is not ("http" or "https") || uri.Host.Length == 0)
        {
            return false;
        }

        bool namesPort = text.TrimEnd('/').EndsWith(":" + uri.Port, StringComparison.Ordinal); // Uri leaves the port of its scheme out

        // Errors and logs show the address, so it keeps only the parts that the client uses.
        uri = new UriBuilder(uri)
        {
            Port = namesPort ? uri.Port : 9000,
            UserName = string.Empty,
            Password = string.Empty,
            Query = string.Empty,
            Fragment = string.Empty,
        }.Uri;
        return uri.AbsolutePath == "/";
    }
}
