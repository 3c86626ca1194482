using GoQueue.Certificates;
using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>Loads the files named by the <see cref="TlsCatalog"/> options and reports all errors together.</summary>
internal sealed class TlsLoading(EffectiveConfiguration values, List<string> problems)
{
    public static TlsOptions Load(EffectiveConfiguration values, List<string> problems) => new TlsLoading(values, problems).Load();

    /// <summary>Reports the errors that need no file.</summary>
    public static void Check(EffectiveConfiguration values, List<string> problems) =>
        new TlsLoading(values, problems).CheckClientAuthority();

    private TlsOptions Load()
    {
        ListenerTls? all = Listener(TlsCatalog.AllListeners);
        TlsOptions options = new()
        {
            Http = Own(TlsCatalog.Http, all),
            Grpc = Own(TlsCatalog.Grpc, all),
            Kafka = Own(TlsCatalog.Kafka, all),
            Sqs = Own(TlsCatalog.Sqs, all),
            Metrics = Own(TlsCatalog.Metrics, all),
            Peer = Peer(),
        };
        if (options is { Http: null, Grpc: null, Kafka: null, Sqs: null, Metrics: null } && PathOf(TlsCatalog.ClientAuthority) is not null)
        {
            problems.Add(
                $"{TlsCatalog.ClientAuthority.Key} ({values.SourceOf(TlsCatalog.ClientAuthority)}): client certificates require TLS; "
                    + "set tls.certificate"
            );
        }

        CheckClientAuthority();
        return options;
    }

    private void CheckClientAuthority()
    {
        if (PathOf(TlsCatalog.ClientAuthority) is null && values.Get(TlsCatalog.ClientCertificates) == TlsCatalog.Required)
        {
            problems.Add(
                $"{TlsCatalog.ClientCertificates.Key} ({values.SourceOf(TlsCatalog.ClientCertificates)}): verifying client "
                    + $"certificates requires a CA; set {TlsCatalog.ClientAuthority.Key}"
            );
        }
    }

    private ListenerTls? Own(TlsCatalog.CertificateSection section, ListenerTls? shared)
    {
        if (!values.Get(section.Certificate).Trim().Equals(TlsCatalog.Shared, StringComparison.OrdinalIgnoreCase))
        {
            return Listener(section);
        }

        Orphans(section, TlsCatalog.Shared);
        return shared;
    }

    private ListenerTls? Listener(TlsCatalog.CertificateSection section)
    {
        if (PathOf(section.Certificate) is not { } certificate)
        {
            Orphans(section, ClusterTexts.None);
            return null;
        }

        CertificatePaths paths = new(
            section.Name,
            certificate,
            PathOf(section.Key),
            PathOf(section.Password),
            PathOf(TlsCatalog.ClientAuthority)
        );
        return Try(section, () => ListenerTls.Load(paths, values.Get(TlsCatalog.ClientCertificates) == TlsCatalog.Required));
    }

    private PeerTls? Peer()
    {
        TlsCatalog.CertificateSection section = TlsCatalog.Peer;
        Option<string>[] needed = [section.Certificate, TlsCatalog.PeerAuthority];
        if (needed.Append(section.Key).Append(section.Password).All(file => PathOf(file) is null))
        {
            return null;
        }

        if (needed.Where(file => PathOf(file) is null).Select(static file => file.Key).ToArray() is { Length: > 0 } missing)
        {
            problems.Add(
                $"{section.Name}: {string.Join(" and ", missing)} is not set; TLS between nodes requires a certificate with its key, "
                    + "and ca"
            );
            return null;
        }

        return Try(section, () =>
            PeerTls.Load(
                new CertificatePaths(
                    section.Name,
                    PathOf(section.Certificate)!,
                    PathOf(section.Key),
                    PathOf(section.Password),
                    PathOf(TlsCatalog.PeerAuthority)
                )
            )
        );
    }

    /// <summary>Reports a key or password file that is configured without its certificate.</summary>
    private void Orphans(TlsCatalog.CertificateSection section, string certificate)
    {
        foreach (Option<string> file in new[] { section.Key, section.Password }.Where(file => PathOf(file) is not null))
        {
            problems.Add(
                $"{file.Key} ({values.SourceOf(file)}): {section.Certificate.Key} is {certificate}; set the certificate that this file "
                    + "belongs to"
            );
        }
    }

    private T? Try<T>(TlsCatalog.CertificateSection section, Func<T> load)
        where T : class
    {
        try
        {
            return load();
        }
        catch (CertificateException failure)
        {
            problems.Add($"{section.Name} ({values.SourceOf(section.Certificate)}): {failure.Message}");
            return null;
        }
    }

    private string? PathOf(Option<string> file) => ClusterTexts.TextOrNone(values.Get(file));
}
