using System.Diagnostics.Metrics;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>Polls all certificate files and reports their expiry through metrics and health checks.</summary>
internal sealed class CertificateWatch(ServerOptions options, IMeterFactory meters, TimeProvider time, ILoggerFactory logging)
    : IHostedService,
        IAsyncDisposable
{
    /// <summary>
    /// The polling interval. Certificates are renewed days in advance, and many file systems provide no change notifications.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>The expiry warning period, long enough to cover an operator's vacation.</summary>
    private static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(14);

    private readonly IReadOnlyList<CertificateSource> sources = options.Tls.Sources;
    private readonly ILogger log = logging.CreateLogger("GoQueue.Tls");
    private ITimer? looking;

    /// <summary>Returns an error message if a certificate is expired or not yet valid, and so must not replace the current one.</summary>
    public static string? CheckValidityPeriod(TlsCredentials credentials) =>
        credentials.Expires <= DateTimeOffset.UtcNow ? $"the certificate expired at {credentials.Expires:u}"
        : credentials.Begins > DateTimeOffset.UtcNow ? $"the certificate is not valid before {credentials.Begins:u}"
        : null;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (sources.Count == 0)
        {
            return Task.CompletedTask;
        }

        foreach (CertificateSource source in sources)
        {
            if (source.FindWorldReadableKey() is { } open)
            {
                Log.KeyIsOpen(log, source.Section, open);
            }
        }

        foreach (CertificateSource source in sources.Where(static source => CheckValidityPeriod(source.Current) is not null))
        {
            bool isOver = source.Current.Expires <= time.GetUtcNow();
            Log.CertificateNotValid(
                log,
                source.Section,
                isOver ? "expired at" : "is not valid before",
                isOver ? source.Current.Expires : source.Current.Begins
            );
        }

        Meter meter = meters.Create("GoQueue.Tls");
        meter.CreateObservableGauge(
            "goqueue.tls.certificate.expiration.timestamp",
            () => sources.Select(static source => Of(source, source.Current.Expires.ToUnixTimeSeconds())),
            "s",
            "Expiry time of the certificate in use, in seconds since 1970, by configuration section."
        );
        meter.CreateObservableGauge(
            "goqueue.tls.certificate.refused",
            () => sources.Select(static source => Of(source, source.Problem is null ? 0 : 1)),
            null,
            "1 if the certificate files cannot be reloaded and the node keeps its current certificate."
        );
        looking = time.CreateTimer(_ => ReloadAll(), null, PollInterval, PollInterval);
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken) => await DisposeAsync();

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref looking, null) is { } timer)
        {
            await timer.DisposeAsync();
        }
    }

    /// <summary>Checks the files now and again in a second, because a change takes effect when two checks agree.</summary>
    public void ReloadSoon()
    {
        ReloadAll();
        looking?.Change(TimeSpan.FromSeconds(1), PollInterval);
    }

    /// <summary>Returns the certificate problems that need an operator's attention.</summary>
    public IEnumerable<string> Warnings()
    {
        foreach (CertificateSource source in sources)
        {
            if (source.FindWorldReadableKey() is { } open)
            {
                yield return $"the {source.Section} private key is readable by all local users; run chmod o-r {open}";
            }
        }

        foreach (string warning in ExpiryWarnings())
        {
            yield return warning;
        }
    }

    /// <summary>Returns the certificates that expire soon or whose replacements cannot be used.</summary>
    public IEnumerable<string> ExpiryWarnings()
    {
        foreach (CertificateSource source in sources)
        {
            DateTimeOffset expires = source.Current.Expires;

            if (source.Problem is { } problem)
            {
                yield return $"the new {source.Section} files cannot be used, and the certificate in use expires at {expires:u}: {problem}";
            }
            else if (expires <= time.GetUtcNow())
            {
                yield return $"the {source.Section} certificate expired at {expires:u}; replace its files";
            }
            else if (expires - time.GetUtcNow() < ExpiryWarningPeriod)
            {
                yield return $"the {source.Section} certificate expires in {DaysLeft(source)} days, at {expires:u}; replace its files";
            }
        }
    }

    /// <summary>Returns the whole days until each certificate expires, by section; negative if expired. Null without TLS.</summary>
    public IReadOnlyDictionary<string, int>? Days() =>
        sources.Count == 0 ? null : sources.ToDictionary(static source => source.Section, DaysLeft, StringComparer.Ordinal);

    private int DaysLeft(CertificateSource source) => (int)Math.Floor((source.Current.Expires - time.GetUtcNow()).TotalDays);

    private void ReloadAll()
    {
        foreach (CertificateSource source in sources)
        {
            source.Reload(log);
        }
    }

    private static Measurement<long> Of(CertificateSource source, long value) =>
        new(value, new KeyValuePair<string, object?>("section", source.Section));
}
