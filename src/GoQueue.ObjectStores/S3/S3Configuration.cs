using Amazon;
using Amazon.Runtime;
using Amazon.S3;

namespace GoQueue.ObjectStores.S3;

/// <summary>Configures the SDK. The README gives the reason for each setting.</summary>
internal static class S3Configuration
{
    private const string MetadataSwitch = "AWS_EC2_METADATA_DISABLED";

    /// <summary>The value with which the process was started, if this class has replaced it.</summary>
    private static string? replacedSwitch;

    private static bool hasChain;

    public static AmazonS3Config From(ObjectStoreOptions options)
    {
        // Both settings are process-wide, because the SDK has no equivalent for one client.
        hasChain |= options.UsesCredentialChain;
        if (!hasChain)
        {
            replacedSwitch ??= Environment.GetEnvironmentVariable(MetadataSwitch) ?? "false";
            Environment.SetEnvironmentVariable(MetadataSwitch, "true");
        }
        else if (replacedSwitch is not null)
        {
            Environment.SetEnvironmentVariable(MetadataSwitch, replacedSwitch); // one location's key must not disable another's role
        }

        AWSConfigs.AWSRegion ??= options.Region;
        AmazonS3Config config = new()
        {
            RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region),
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            IgnoreConfiguredEndpointUrls = true,
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = 2,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            BufferSize = 64 << 10,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (options.Endpoint is { } endpoint)
        {
            config.ServiceURL = new Uri(endpoint).AbsoluteUri; // clears RegionEndpoint
            config.AuthenticationRegion = options.Region;
            config.ForcePathStyle = options.UsesPathStyle;
        }

        return config;
    }
}
