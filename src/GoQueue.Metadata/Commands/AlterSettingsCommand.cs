using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>Sets and takes away settings of all nodes or of one, all at once. The proposer has checked what they mean.</summary>
/// <param name="Node">Null for all nodes; else a registered one.</param>
/// <param name="Changes">1 to 1000, in ordinal order of their keys, none twice.</param>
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
                return new Error(ErrorCode.InvalidArgument,
                    $"the value of setting {Changes[i].Key} must have 1 to {MaxValueLength} printable ASCII characters");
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

    internal static bool IsValue(string value) => value.Length is > 0 and <= MaxValueLength && value.All(static c => c is >= ' ' and <= '~');
}

/// <param name="Value">Null takes the setting away.</param>
public readonly record struct SettingChange(string Key, string? Value);
