using System.CommandLine;
using GoQueue.Cli.Contexts;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Hosting;

/// <summary>The options every command has.</summary>
internal sealed class GlobalOptions
{
    public Option<string?> Context { get; } = new("--context")
    {
        Description = "Use this context instead of the current one (see goqueue context).",
        HelpName = "NAME",
        Recursive = true,
    };

    public Option<string?> Server { get; } = new("--server")
    {
        Description = "gRPC address of a node, or a comma-separated list of nodes of one cluster. One reachable node is enough. Default: "
            + "GOQUEUE_SERVER, the context, or 127.0.0.1:9000.",
        HelpName = "HOST:PORT,...",
        Recursive = true,
    };

    public Option<string?> KeyFile { get; } = new("--key-file")
    {
        Description = "File that contains an API key or token. Default: the key in GOQUEUE_API_KEY, or the file named by GOQUEUE_KEY_FILE "
            + "or the context.",
        HelpName = "FILE",
        Recursive = true,
    };

    public Option<OutputFormat?> Output { get; } = OptionOf.Choice<OutputFormat>(
        "--output", ["-o"], "Output format.", ("table", OutputFormat.Table), ("json", OutputFormat.Json), ("yaml", OutputFormat.Yaml));

    public Option<bool> NoColor { get; } = new("--no-color")
    {
        Description = "Disable colours, as NO_COLOR does. Colours are used only on a terminal.",
        Recursive = true,
    };

    public Option<bool> Verbose { get; } = new("--verbose")
    {
        Description = "Print more detail on standard error, including the cause of a failure.",
        Recursive = true,
    };

    public TlsChoice Tls { get; } = new();

    public GlobalOptions() => Output.Recursive = true;

    public void AddTo(RootCommand root)
    {
        root.Options.Add(Context);
        root.Options.Add(Server);
        Tls.AddTo(root);
        root.Options.Add(KeyFile);
        root.Options.Add(Output);
        root.Options.Add(NoColor);
        root.Options.Add(Verbose);
    }

    /// <summary>Flag, then environment, then context, then default.</summary>
    /// <exception cref="CommandFailure">A context that does not exist, an address that is none, a file that cannot be used.</exception>
    public ResolvedDefaults Resolve(ParseResult parse, CliEnvironment environment)
    {
        CliContext? context = FindContext(parse, environment);
        string? named = parse.GetValue(Context);

        // A context named on this command line is closer than a variable set some time ago.
        (string? text, string source) = (parse.GetValue(Server), named, environment.Variable("GOQUEUE_SERVER")) switch
        {
            ({ } flag, _, _) => (flag, "--server"),
            (_, { } name, _) when context?.Server is { } server => (server, $"context {name}"),
            (_, _, { Length: > 0 } variable) => (variable, "GOQUEUE_SERVER"),
            _ => (context?.Server, $"context {context?.Name}"),
        };
        ServerAddresses? addresses = ServerAddresses.Default;
        if (text is null)
        {
            source = "default";
        }
        else if (!ServerAddresses.TryParse(text, out addresses))
        {
            throw CommandFailure.Usage($"'{text}' ({source}) is not a valid address", $"use {ServerAddresses.Expected}");
        }

        // A key goes to the cluster it was kept for, and to no other address.
        CliContext? own = parse.GetValue(Server) is null && source != "GOQUEUE_SERVER" ? context : null;
        OutputFormat format = parse.GetValue(Output) ?? (context?.Output is { } output ? ParseFormat(output, context.Name) : OutputFormat.Table);
        TlsFiles? kept = text is null || source.StartsWith("context", StringComparison.Ordinal) ? context?.Tls : null; // they are for the cluster they were kept for
        TlsFiles? tls = Tls.Resolve(parse, environment.Variable, kept, isContextCloser: named is not null);
        addresses = tls is null ? addresses : addresses.Encrypted(); // who names certificates means TLS, unless the address says http://
        return new ResolvedDefaults(addresses, source, format, addresses.AreEncrypted ? tls : null, new Lazy<GoQueueCredential?>(() => FindCredential(parse.GetValue(KeyFile) ?? (named is null ? null : own?.KeyFile), own, environment)));
    }

    /// <summary>Never from an argument, which everybody on the machine could read.</summary>
    private static GoQueueCredential? FindCredential(string? file, CliContext? context, CliEnvironment environment)
    {
        if (file is null && environment.Variable("GOQUEUE_API_KEY") is { Length: > 0 } key)
        {
            try
            {
                return GoQueueCredential.Of(key);
            }
            catch (ArgumentException)
            {
                throw CommandFailure.Usage(
                    "GOQUEUE_API_KEY does not contain a valid API key or token", "copy the key again and check that it contains no spaces");
            }
        }

        file ??= environment.Variable("GOQUEUE_KEY_FILE") is { Length: > 0 } variable ? variable : context?.KeyFile;
        if (file is null)
        {
            return null;
        }

        try
        {
            GoQueueCredential credential = GoQueueCredential.FromFile(file);
            credential.Check();
            return credential;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CommandFailure.Usage(
                $"cannot read a key from {file}: {e.Message}",
                "specify a file that contains one API key, as written by `goqueue key create --write FILE`");
        }
    }

    private CliContext? FindContext(ParseResult parse, CliEnvironment environment)
    {
        string? named = parse.GetValue(Context);

        // An address on the command line works even when the file does not; only a named context needs it.
        if (named is null && parse.GetValue(Server) is not null && parse.GetValue(Output) is not null)
        {
            return null;
        }

        ContextFile file = ContextFile.Locate(environment.Variable);
        ContextBook book = file.Read();
        string? name = named ?? book.Current;
        if (name is null || book.Contexts.TryGetValue(name, out CliContext? context))
        {
            return name is null ? null : book.Contexts[name];
        }

        string known = book.Contexts.Count == 0 ? "no contexts are defined" : "available: " + string.Join(", ", book.Contexts.Keys);
        throw CommandFailure.Usage(
            $"context {name} not found in {file.Path} ({known})",
            $"create it with `goqueue context set {name} --server HOST:PORT`, or choose another");
    }

    private static OutputFormat ParseFormat(string text, string context) => text.ToLowerInvariant() switch
    {
        "table" => OutputFormat.Table,
        "json" => OutputFormat.Json,
        "yaml" => OutputFormat.Yaml,
        _ => throw CommandFailure.Usage(
            $"context {context} has an invalid output format '{text}'",
            $"use table, json or yaml: `goqueue context set {context} --default-output json`"),
    };
}

/// <summary>What the global options come to.</summary>
/// <param name="Server">Nodes of one cluster.</param>
/// <param name="Source">Where the addresses came from, for messages.</param>
/// <param name="Format">How results are printed.</param>
/// <param name="Tls">Certificates; null for none.</param>
/// <param name="Credential">What proves who asks; null for nothing. Its file is read by commands that ask somebody.</param>
internal sealed record ResolvedDefaults(ServerAddresses Server, string Source, OutputFormat Format, TlsFiles? Tls, Lazy<GoQueueCredential?> Credential);
