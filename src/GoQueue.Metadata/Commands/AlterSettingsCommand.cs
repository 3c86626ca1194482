using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>Atomically sets and removes settings for one node or for all nodes. The proposer validates their meaning.</summary>
/// <param name="Node">A registered node, or null for all nodes.</param>
/// <param name="Changes">1 to 1000 changes with distinct keys, in ordinal order.</param>
public sealed record AlterSettingsCommand(NodeId? Node, IReadOnlyList<SettingChange> Changes) : MetadataCommand
{
    public const int MaxChanges = 1000;

    public const int MaxKeyLength = 100;

    public const int MaxValueLength = 1000;

    public override Error? Validate()
    {
        if (Node is { } node && ClusterName.Validate(node.Value, "node id") is { } wrong)
        {
            return wrong;
        }

        if (Changes.Count is 0 or > MaxChanges)
        {
            return new Error(ErrorCode.InvalidArgument, $"a request must change 1 to {MaxChanges} settings, not {Changes.Count}");
        }

        for (int i = 0; i < Changes.Count; i++)
        {
            if (ValidateKey(Changes[i].Key) is { } badKey)
            {
                return badKey;
            }

            if (Changes[i].Value is { } value && !IsValue(value))
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"the value of setting {Changes[i].Key} must have 1 to {MaxValueLength} printable ASCII characters"
                );
            }

            if (i > 0 && string.CompareOrdinal(Changes[i - 1].Key, Changes[i].Key) >= 0)
            {
                return new Error(ErrorCode.InvalidArgument, $"setting {Changes[i].Key} is duplicated or out of order");
            }
        }

        return null;
    }

    internal static Error? ValidateKey(string key) =>
        key.Length is > 0 and <= MaxKeyLength && key.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-')
            ? null
            : new Error(ErrorCode.InvalidArgument, $"a setting key must have 1 to {MaxKeyLength} characters from a-z 0-9 . -");

    internal static bool IsValue(string value) =>
        value.Length is > 0 and <= MaxValueLength && value.All(static c => c is >= ' ' and <= '~');
}

/// <param name="Value">The new value, or null to remove the setting.</param>
public readonly record struct SettingChange(string Key, string? Value);
