using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Platform;
using GoQueue.Yaml;
using YamlDotNet.RepresentationModel;

namespace GoQueue.Cli.Contexts;

/// <summary>
/// The CLI configuration file. Writes are atomic (temporary file and rename), and only the owner can read the file because contexts may
/// hold credentials. Parsing is strict: an unknown key is an error.
/// </summary>
internal sealed class ContextFile(string path)
{
    // Anything larger is unlikely to be a configuration file.
    private const long MaxBytes = 1 << 20;

    public string Path { get; } = path;

    /// <summary>
    /// <c>GOQUEUE_CLI_CONFIG</c>, else <c>$XDG_CONFIG_HOME/goqueue/config.yaml</c>, else <c>~/.config/goqueue/config.yaml</c>.
    /// </summary>
    public static ContextFile Locate(Func<string, string?> environment)
    {
        if (environment("GOQUEUE_CLI_CONFIG") is { Length: > 0 } named)
        {
            return new ContextFile(named);
        }

        string home =
            environment("XDG_CONFIG_HOME") is { Length: > 0 } xdg && System.IO.Path.IsPathRooted(xdg)
                ? xdg
                : System.IO.Path.Combine(
                    environment("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
                    ".config"
                );
        return new ContextFile(System.IO.Path.Combine(home, "goqueue", "config.yaml"));
    }

    /// <summary>The contexts; an absent or empty file holds none.</summary>
    /// <exception cref="CommandFailure">The file is unreadable or invalid. The message gives the location.</exception>
    public ContextBook Read()
    {
        try
        {
            if (!File.Exists(Path))
            {
                return ContextBook.Empty;
            }

            if (new FileInfo(Path).Length > MaxBytes)
            {
                throw InvalidFile($"it is larger than {MaxBytes} bytes");
            }

            YamlStream yaml = [];
            if (YamlDocuments.Load(File.ReadAllText(Path), yaml) is { } syntax)
            {
                throw InvalidFile($"line {syntax.Line}: {syntax.Text}");
            }

            return yaml.Documents.Count == 0 ? ContextBook.Empty : ReadRoot(yaml.Documents[0].RootNode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw InvalidFile(e.Message);
        }
    }

    /// <exception cref="CommandFailure">The file cannot be written.</exception>
    public void Write(ContextBook book)
    {
        string temporary = $"{Path}.{Environment.ProcessId}.tmp";
        try
        {
            string directory = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!;
            byte[] text = Encoding.UTF8.GetBytes(YamlText.Of(ToDocument(book)));
            FileStreamOptions options = new() { Mode = FileMode.Create, Access = FileAccess.Write };
            FilePermissions.CreatePrivateDirectory(directory);
            options.SetCreateMode(FilePermissions.OwnerOnly);
            using (FileStream file = new(temporary, options))
            {
                file.Write(text);
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, Path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.Refused(
                $"cannot write {Path}: {e.Message}",
                "make the directory writable, or set GOQUEUE_CLI_CONFIG to another file",
                e
            );
        }
    }

    private ContextBook ReadRoot(YamlNode root)
    {
        // An empty or comment-only document is a null scalar.
        if (root is YamlScalarNode { Value: null or "" })
        {
            return ContextBook.Empty;
        }

        ContextBook book = ContextBook.Empty;
        string? current = null;
        foreach ((string key, YamlNode value) in Entries(root))
        {
            switch (key)
            {
                case "current-context":
                    current = Text(value, key);
                    break;
                case "contexts":
                    foreach (YamlNode item in value as YamlSequenceNode ?? throw InvalidFile(value, "contexts is not a list"))
                    {
                        CliContext context = ReadContext(item);
                        book = book.Contexts.ContainsKey(context.Name)
                            ? throw InvalidFile(item, $"context {context.Name} is defined twice")
                            : book.With(context);
                    }

                    break;
                default:
                    throw InvalidFile(value, $"unknown key {key}; valid keys are current-context and contexts");
            }
        }

        return book with
        {
            Current = current,
        };
    }

    private CliContext ReadContext(YamlNode node)
    {
        string? name = null,
            server = null,
            output = null,
            keyFile = null;
        TlsFiles tls = new();
        foreach ((string key, YamlNode value) in Entries(node))
        {
            switch (key)
            {
                case "name":
                    name = Text(value, key);
                    break;
                case "server":
                    server = Text(value, key);
                    break;
                case "output":
                    output = Text(value, key);
                    break;
                case "tls-ca":
                    tls = tls with { Authority = Text(value, key) };
                    break;
                case "tls-cert":
                    tls = tls with { Certificate = Text(value, key) };
                    break;
                case "tls-key":
                    tls = tls with { Key = Text(value, key) };
                    break;
                case "tls-password-file":
                    tls = tls with { Password = Text(value, key) };
                    break;
                case "key-file":
                    keyFile = Text(value, key);
                    break;
                default:
                    throw InvalidFile(
                        value,
                        $"unknown key {key}; valid keys are name, server, output, tls-ca, tls-cert, tls-key, tls-password-file and "
                            + $"key-file"
                    );
            }
        }

        return name is not null && ContextBook.IsValidName(name)
            ? new CliContext(name, server, output) { Tls = tls == new TlsFiles() ? null : tls, KeyFile = keyFile }
            : throw InvalidFile(node, "a context needs a name of 1 to 63 letters, digits, '.', '_' or '-'");
    }

    private IEnumerable<(string Key, YamlNode Value)> Entries(YamlNode node)
    {
        foreach ((YamlNode key, YamlNode value) in node as YamlMappingNode ?? throw InvalidFile(node, "expected 'key: value' lines here"))
        {
            yield return (Text(key, "a key"), value);
        }
    }

    private string Text(YamlNode node, string what) =>
        (node as YamlScalarNode)?.Value ?? throw InvalidFile(node, $"{what} must be a string");

    private CommandFailure InvalidFile(YamlNode node, string reason) => InvalidFile($"line {node.Start.Line}: {reason}");

    private CommandFailure InvalidFile(string reason) =>
        CommandFailure.Usage(
            $"cannot use the configuration file {Path}: {reason}",
            "fix the file, or move it aside and create a new one with `goqueue context set`"
        );

    private static JsonObject ToDocument(ContextBook book)
    {
        JsonObject root = [];
        if (book.Current is not null)
        {
            root["current-context"] = book.Current;
        }

        JsonArray list = [];
        foreach (CliContext context in book.Contexts.Values)
        {
            JsonObject map = new() { ["name"] = context.Name };
            Put("server", context.Server);
            Put("output", context.Output);
            Put("tls-ca", context.Tls?.Authority);
            Put("tls-cert", context.Tls?.Certificate);
            Put("tls-key", context.Tls?.Key);
            Put("tls-password-file", context.Tls?.Password);
            Put("key-file", context.KeyFile);

            list.Add((JsonNode)map);

            void Put(string key, string? value)
            {
                if (value is not null)
                {
                    map[key] = value;
                }
            }
        }

        root["contexts"] = list;
        return root;
    }
}
