using System.IO.Compression;
using System.Reflection;

namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>The console's embedded, precompressed files. A build without Node.js has none.</summary>
internal sealed class ConsoleFiles
{
    private const string Prefix = "console/";

    private readonly Dictionary<string, ConsoleFile> files = new(StringComparer.Ordinal);

    public ConsoleFiles()
        : this(typeof(ConsoleFiles).Assembly) { }

    /// <param name="program">The assembly that contains the resources.</param>
    internal ConsoleFiles(Assembly program)
    {
        foreach (string name in program.GetManifestResourceNames().Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            using Stream resource = program.GetManifestResourceStream(name)!;
            using MemoryStream bytes = new();
            resource.CopyTo(bytes);
            string path = Path.ChangeExtension(name[Prefix.Length..], null); // without .gz
            files.Add(path, new ConsoleFile(TypeOf(path), path.StartsWith("assets/", StringComparison.Ordinal), bytes.ToArray()));
        }
    }

    public bool IsThere => files.ContainsKey("index.html");

    public ConsoleFile? Find(string path) => files.GetValueOrDefault(path.Length == 0 ? "index.html" : path);

    private static string TypeOf(string path) =>
        Path.GetExtension(path) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "application/octet-stream",
        };
}

/// <param name="IsImmutable">Its name changes with its content.</param>
/// <param name="Compressed">The content in gzip, which all browsers accept even without TLS.</param>
internal sealed record ConsoleFile(string ContentType, bool IsImmutable, byte[] Compressed)
{
    public byte[] Inflate()
    {
        using GZipStream content = new(new MemoryStream(Compressed), CompressionMode.Decompress);
        using MemoryStream bytes = new();
        content.CopyTo(bytes);
        return bytes.ToArray();
    }
}
