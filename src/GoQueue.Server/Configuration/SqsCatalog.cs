using GoQueue.Server.Configuration.Credentials;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Configuration;

/// <summary>The options of the SQS listener.</summary>
internal static class SqsCatalog
{
    public static readonly Option<int> Port = OptionKinds.PortOrNone(
        "sqs-port",
        "Port for Amazon SQS and SNS clients, conventionally 9324."
    );

    public static readonly Option<string> Region = OptionKinds.Text(
        "sqs.region",
        "us-east-1",
        "1 to 32 lower-case letters, digits and hyphens",
        static text => text.Length is > 0 and <= 32 && text.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-'),
        "The region in the ARNs of queues. Clients can sign their requests for any region."
    );

    public static readonly Option<string> Account = OptionKinds.Text(
        "sqs.account",
        "000000000000",
        "12 digits",
        static text => text.Length == 12 && text.All(char.IsAsciiDigit),
        "The account in the URLs and ARNs of queues."
    );

    public static readonly Option<string> SecretFile = OptionKinds.Text(
        "sqs.secret-file",
        ClusterTexts.None,
        "none, or the path of a file",
        static text => text.Length < 4096,
        "A file with the secret from which the AWS secrets of API keys are derived: one secret per line, each of at least 32 characters. "
            + "New keys use the first line. It must be the same on all nodes, and is required with sqs-port and auth.enabled."
    );

    public static readonly Option<bool> EncryptedDisks = OptionKinds.Switch(
        "sqs.encrypted-disks",
        "Declares that the disks of all nodes and the object stores are encrypted, so that queues accept and report "
            + "SqsManagedSseEnabled=true and the keys that AWS manages. The broker itself encrypts nothing. Use the same value on all nodes."
    );

    public static readonly Option<string> Advertise = OptionKinds.Text(
        "advertise.sqs",
        ClusterTexts.None,
        "none, or host, or host:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.TryEndpoint(text, needsPort: false, out _),
        "Address in the URLs of SQS queues. Defaults to the address that the client has used."
    );

    public static IReadOnlyList<Option> All { get; } = [Port, Region, Account, SecretFile, EncryptedDisks, Advertise];

    /// <summary>Loads the secret file, and adds any error to the problems.</summary>
    public static ClusterSecretFile? LoadSecrets(EffectiveConfiguration values, List<string> problems)
    {
        if (values.Get(Port) >= 0 && values.Get(AccessCatalog.Enabled) && ClusterTexts.IsNone(values.Get(SecretFile)))
        {
            problems.Add(
                $"{Port.Key} ({values.SourceOf(Port)}): verifying the signatures of SQS clients requires a secret; create a file with "
                    + $"'openssl rand -base64 32', copy it to every node, and set {SecretFile.Key}"
            );
        }

        return NetworkAccessCatalog.LoadSecrets(values, problems, SecretFile);
    }

    public static SqsOptions Bind(EffectiveConfiguration values) =>
        new(
            values.Get(Region),
            values.Get(Account),
            ClusterTexts.EndpointOrNone(values.Get(Advertise), needsPort: false),
            values.Get(EncryptedDisks)
        );
}

/// <param name="Advertised">Null uses the Host header. A port of 0 means that of the listener.</param>
internal sealed record SqsOptions(string Region, string Account, Endpoint? Advertised, bool HasEncryptedDisks);
