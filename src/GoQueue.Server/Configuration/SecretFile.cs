using GoQueue.Certificates;

namespace GoQueue.Server.Configuration;

/// <summary>A file with a secret that an option names. The admin key and TLS private keys have their own checks.</summary>
internal sealed record SecretFile(string Option, string Path)
{
    private static readonly string[] Suffixes = [".secret-file", ".password-file", ".credentials-file"];

    /// <summary>Finds the options by their names, so that a new one is covered too.</summary>
    public static IReadOnlyList<SecretFile> FindAll(EffectiveConfiguration values) =>
        [
            .. from option in OptionCatalog.All
            where Array.Exists(Suffixes, suffix => option.Key.EndsWith(suffix, StringComparison.Ordinal))
            where values.TextOf(option) != option.Default
            select new SecretFile(option.Key, values.TextOf(option).Trim()),
        ];

    public IEnumerable<string> Warnings() =>
        FileModes.IsWorldReadable(Path) ? [$"the file of {Option} is readable by all local users; run chmod o-r {Path}"] : [];
}
