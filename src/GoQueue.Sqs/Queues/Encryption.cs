using GoQueue.Core.Peers;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>
/// The attributes of server-side encryption. The broker encrypts nothing, so it only reports what the operator has declared. A queue
/// never stores "true", and does not report a stored key after that declaration has ended.
/// </summary>
internal static class Encryption
{
    public const string KmsMasterKeyId = nameof(KmsMasterKeyId);
    public const string SqsManagedSseEnabled = nameof(SqsManagedSseEnabled);

    private const string Remedy = "Encrypt its disks, and set the server option sqs.encrypted-disks.";

    /// <summary>As at AWS, encryption is on unless a client has turned it off or has named a key.</summary>
    public static bool IsEnabled(SqsCall call, SqsQueue queue) =>
        call.Caller.HasEncryptedDisks && queue.Attribute(SqsManagedSseEnabled) != "false" && queue.Attribute(KmsMasterKeyId).Length == 0;

    /// <summary>Rejects a normalized attribute of a queue or a topic if the cluster cannot keep its promise.</summary>
    public static void Check(SqsCall call, string name, string value)
    {
        bool isKey = name == KmsMasterKeyId && value.Length > 0;
        if (isKey)
        {
            CheckKey(call, value);
        }

        if ((isKey || (name == AttributeRules.Policy && QueuePolicy.RequiresTls(value))) && call.Image.Level < FeatureLevel.HardenedQueues)
        {
            throw AttributeRules.Invalid(name, "This value is available once every node runs this release and the upgrade is finalized.");
        }
    }

    /// <summary>Accepts only the alias of a key that AWS manages. Its user asks for encryption at rest, but controls no key.</summary>
    private static void CheckKey(SqsCall call, string key)
    {
        string alias = key.Split(':') is ["arn", _, "kms", _, _, string resource] ? resource : key;
        if (alias is not ("alias/aws/sqs" or "alias/aws/sns"))
        {
            throw AttributeRules.Invalid(
                KmsMasterKeyId,
                "This server cannot use KMS keys. With encrypted disks, it accepts alias/aws/sqs and alias/aws/sns."
            );
        }

        if (!call.Caller.HasEncryptedDisks)
        {
            throw AttributeRules.Invalid(KmsMasterKeyId, $"This server does not encrypt messages at rest. {Remedy}");
        }
    }

    /// <summary>Rejects normalized attributes that request encryption which the cluster does not have.</summary>
    public static void Check(SqsCall call, Dictionary<string, string> attributes)
    {
        bool isManaged = attributes.GetValueOrDefault(SqsManagedSseEnabled) == "true";
        if (isManaged && attributes.GetValueOrDefault(KmsMasterKeyId) is { Length: > 0 })
        {
            throw new SqsException(
                SqsErrorCode.InvalidAttributeName,
                "You can use one type of server-side encryption (SSE) at one time. You can either enable KMS SSE or SQS SSE."
            );
        }

        foreach ((string name, string value) in attributes)
        {
            Check(call, name, value);
        }

        if (isManaged && !call.Caller.HasEncryptedDisks)
        {
            throw AttributeRules.Invalid(SqsManagedSseEnabled, $"This server does not encrypt messages at rest. {Remedy}");
        }
    }
}
