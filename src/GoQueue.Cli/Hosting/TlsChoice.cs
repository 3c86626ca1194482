using System.CommandLine;
using GoQueue.Client;

namespace GoQueue.Cli.Hosting;

/// <summary>Declares the TLS options and resolves them in order of precedence: flag, environment, context.</summary>
internal sealed class TlsChoice
{
    private readonly Option<string?> authority = File(
        "--tls-ca",
        "PEM file of the CA that issued the node certificates. Default: GOQUEUE_CLI_TLS_CA, the context, or the system trust store."
    );
    private readonly Option<string?> certificate = File(
        "--tls-cert",
        "Client certificate for mTLS, in PEM or PFX format. Default: GOQUEUE_CLI_TLS_CERT or the context."
    );
    private readonly Option<string?> key = File(
        "--tls-key",
        "PEM file of the client's private key, if it is not in the certificate file. Default: GOQUEUE_CLI_TLS_KEY or the context."
    );
    private readonly Option<string?> password = File(
        "--tls-password-file",
        "File whose first line is the password of the private key. Default: GOQUEUE_CLI_TLS_PASSWORD_FILE or the context."
    );

    public void AddTo(RootCommand root)
    {
        root.Options.Add(authority);
        root.Options.Add(certificate);
        root.Options.Add(key);
        root.Options.Add(password);
    }

    /// <summary>Returns the files given on the command line as absolute paths, or null if there are none.</summary>
    public TlsFiles? Given(ParseResult parse) =>
        Files(parse.GetValue(authority), parse.GetValue(certificate), parse.GetValue(key), parse.GetValue(password));

    /// <summary>Resolves the TLS files. The certificate, key and password always come from the same source.</summary>
    /// <param name="isContextCloser">Whether the context was named on the command line and therefore overrides the environment.</param>
    public TlsFiles? Resolve(ParseResult parse, Func<string, string?> variable, TlsFiles? context, bool isContextCloser)
    {
        bool lacksCa =
            Of("CA") is not { } ca || !Path.Exists(ca) || (Of("FALLBACK_CA") is not null && System.IO.File.ReadAllBytes(ca).Length == 0);
        TlsFiles? environment = Files((lacksCa ? Of("FALLBACK_CA") : null) ?? Of("CA"), Of("CERT"), Of("KEY"), Of("PASSWORD_FILE"));
        TlsFiles?[] all = isContextCloser ? [Given(parse), context, environment] : [Given(parse), environment, context];
        TlsFiles? own = all.FirstOrDefault(static files =>
            files is { Certificate: not null } or { Key: not null } or { Password: not null }
        );
        return Files(
            all.FirstOrDefault(static files => files?.Authority is not null)?.Authority,
            own?.Certificate,
            own?.Key,
            own?.Password
        );

        string? Of(string name) => variable("GOQUEUE_CLI_TLS_" + name) is { Length: > 0 } path ? path : null;
    }

    private static TlsFiles? Files(string? authority, string? certificate, string? key, string? password) =>
        (authority ?? certificate ?? key ?? password) is null
            ? null
            : new TlsFiles
            {
                Authority = Whole(authority),
                Certificate = Whole(certificate),
                Key = Whole(key),
                Password = Whole(password),
            };

    private static string? Whole(string? path) => path is null ? null : Path.GetFullPath(path);

    private static Option<string?> File(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "FILE",
            Recursive = true,
        };
}
