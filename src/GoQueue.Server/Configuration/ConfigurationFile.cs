using GoQueue.Yaml;
using YamlDotNet.RepresentationModel;

namespace GoQueue.Server.Configuration;

/// <summary>Reads the YAML file: nested sections or dotted keys with scalar values. Reports each error with its line number.</summary>
internal static class ConfigurationFile
{
    /// <summary>A generous size limit that prevents a wrong path, such as a device or a log, from being read into memory.</summary>
    private const long MaxBytes = 1 << 20;

    /// <param name="variable">Takes the key whose value is expanded and the name of a variable.</param>
    /// <param name="imageDefault">Applies only to a variable for which the file has no default.</param>
    public static void Read(
        string path,
        Func<string, string, string?> variable,
        Func<string, string?> imageDefault,
        List<GivenValue> values,
        List<string> problems
    )
    {
        YamlStream yaml = [];
        try
        {
            FileInfo file = new(path);
            if (!file.Exists)
            {
                problems.Add($"--config {path}: there is no such file");
                return;
            }

            if (file.Length > MaxBytes)
            {
                problems.Add($"--config {path}: the file has {file.Length} bytes; the limit is {MaxBytes}");
                return;
            }

            if (YamlDocuments.Load(File.ReadAllText(path), yaml) is { } syntax)
            {
                problems.Add($"{path}:{syntax.Line}: not valid YAML: {syntax.Text}");
                return;
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"--config {path}: cannot be read: {error.Message}");
            return;
        }

        if (yaml.Documents.Count == 0)
        {
            return;
        }

        if (yaml.Documents.Skip(1).FirstOrDefault(static other => other.RootNode is not YamlScalarNode { Value: "" }) is { } second)
        {
            problems.Add($"{path}:{second.RootNode.Start.Line}: one document is allowed, the file has {yaml.Documents.Count}");
        }

        YamlNode root = yaml.Documents[0].RootNode;
        new Walk(path, variable, imageDefault, values, problems).Node(root, prefix: string.Empty, root.Start.Line);
    }

    private sealed class Walk(
        string path,
        Func<string, string, string?> variable,
        Func<string, string?> imageDefault,
        List<GivenValue> values,
        List<string> problems
    )
    {
        private readonly HashSet<string> keys = new(StringComparer.Ordinal);

        /// <param name="line">The line of the key. The value may be on a later line, or on an earlier one if it is an alias.</param>
        public void Node(YamlNode node, string prefix, long line)
        {
            switch (node)
            {
                case YamlMappingNode section when prefix.Count(c => c == '.') < 4:
                    foreach ((YamlNode key, YamlNode value) in section.Children)
                    {
                        if (key is YamlScalarNode { Value: { Length: > 0 } name })
                        {
                            Node(value, prefix.Length == 0 ? name : $"{prefix}.{name}", key.Start.Line);
                        }
                        else
                        {
                            problems.Add($"{path}:{key.Start.Line}: keys must be plain text");
                        }
                    }

                    break;
                case YamlScalarNode { Value: null or "" } when prefix.Length == 0 || IsSection(prefix):
                    break; // an empty file or section
                case YamlScalarNode scalar:
                    Scalar(scalar, prefix, line);
                    break;
                default:
                    problems.Add(
                        $"{path}:{line}: {(prefix.Length == 0 ? "the file" : prefix)} must be {(prefix.Length == 0 ? "a mapping of keys to values" : "one value")}"
                    );
                    break;
            }
        }

        private void Scalar(YamlScalarNode scalar, string key, long line)
        {
            string written = scalar.Value ?? string.Empty;
            if (key.Length == 0)
            {
                problems.Add($"{path}:{line}: the file must be a mapping of keys to values");
            }
            else if (
                !VariableExpansion.TryExpand(written, name => variable(key, name), out string text)
                && !VariableExpansion.TryExpand(written, OrImageDefault, out text)
            )
            {
                problems.Add($"{key} = {scalar.Value} ({path}:{line}): {text}");
            }
            else if (!keys.Add(key))
            {
                // Once nested and once dotted; exact duplicates are invalid YAML.
                problems.Add($"{key} ({path}:{line}): given twice in the file");
            }
            else
            {
                string former = VariableExpansion.ExpandAsFormerly(written, OrImageDefault);
                values.Add(new GivenValue(key, text, new OptionSource.File(path, line)) { FormerText = former == text ? null : former });
            }

            string? OrImageDefault(string name) => variable(key, name) ?? imageDefault(name);
        }

        private static bool IsSection(string key) =>
            OptionCatalog.Find(key) is null && OptionAliases.AllKeys.Any(known => known.StartsWith($"{key}.", StringComparison.Ordinal));
    }
}
