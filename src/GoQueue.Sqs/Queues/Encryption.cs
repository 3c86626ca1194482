using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>
/// The attributes of server-side encryption. The broker encrypts nothing, so it only reports what the operator has declared. A queue
/// never stores "true", which would outlive that declaration.
/// </summary>
internal static class Encryption
{
    public const string KmsMasterKeyId = nameof(KmsMasterKeyId);
    public const string SqsManagedSseEnabled = nameof(SqsManagedSseEnabled);

    /// <summary>As at AWS, encryption is on unless a client has turned it off.</summary>
    public static bool IsEnabled(SqsCall call, SqsQueue queue) =>
        call.Caller.HasEncryptedDisks && queue.Attribute(SqsManagedSseEnabled) != "false";

    /// <summary>Rejects normalized attributes that request encryption which the cluster does not have.</summary>
    public static void Check(SqsCall call, Dictionary<string, string> attributes)
    {
        bool isManaged = attributes.GetValueOrDefault(SqsManagedSseEnabled) == "true";
        if (attributes.GetValueOrDefault(KmsMasterKeyId) is { Length: > 0 })
        {
            throw isManaged
                ? new SqsException(
                    SqsErrorCode.InvalidAttributeName,
                    "You can use one type of server-side encryption (SSE) at one time. You can either enable KMS SSE or SQS SSE."
                )
                : AttributeRules.Invalid(KmsMasterKeyId, "This server cannot use KMS keys. Encrypt its disks instead.");
        }

        if (isManaged && !call.Caller.HasEncryptedDisks)
        {
            throw AttributeRules.Invalid(
                SqsManagedSseEnabled,
                "This server does not encrypt messages at rest. Encrypt its disks, and set the server option sqs.encrypted-disks."
            );
        }
    }
}
