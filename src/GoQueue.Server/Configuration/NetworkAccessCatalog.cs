using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>The options that protect the peer port from other hosts, and the HTTP listeners from web pages.</summary>
internal static class NetworkAccessCatalog
{
    public static readonly Option<string> SecretFile = OptionKinds.Text(
        "peer-auth.secret-file",
        ClusterTexts.None,
        "none, or the path of a file",
        static text => text.Length < 4096,
        "A file with the cluster secret, which nodes use to authenticate each other: "
            + "one secret per line, each of at least 32 characters. "
            + "With auth.enabled, a cluster of several nodes needs this option or peer-tls. The node reloads the file when it changes."
    );

    public static readonly Option<string> AllowedHosts = OptionKinds.Text(
        "http.allowed-hosts",
        ClusterTexts.None,
        "none, or host names separated by commas, without a scheme; *.example.com; or *",
        static text => HostNames.TryParse(text, out _),
        "Further host names that clients may use to reach the HTTP, gRPC, SQS and metrics listeners when these need no authentication. "
            + "IP addresses, localhost, the machine's name, advertised names and the names in the listener's certificate are always accepted. "
            + "Other names are rejected to prevent DNS rebinding; * turns the check off."
    );

    /// <summary>Returns null if no file is configured, or if it cannot be used; the reason is then added to the problems.</summary>
    public static ClusterSecretFile? LoadSecrets(EffectiveConfiguration values, List<string> problems, Option<string> option)
    {
        if (ClusterTexts.TextOrNone(values.Get(option)) is not { } path)
        {
            return null;
        }

        ClusterSecretFile? file = ClusterSecretFile.Load(path, out string? problem);
        if (file is null)
        {
            problems.Add($"{option.Key} ({values.SourceOf(option)}): {problem}");
        }

        return file;
    }
}
