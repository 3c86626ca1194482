using Google.Protobuf;
using Google.Protobuf.Reflection;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>Remembers a group's last merging declaration through an operator's changes, so that its application can repeat it.</summary>
internal static class LastMerge
{
    private const string Property = "goqueue.last.merge";

    /// <summary>Adds the hash of the last merge to altered settings. The first alter after a merge still has the declared values.</summary>
    public static GroupSettings Keep(GroupSettings before, GroupSettings altered) =>
        before.DeclaredFields is null || before.Properties.ContainsKey(Property) || altered == before
            ? altered
            : altered with
            {
                Properties = altered.Properties.Add(Property, HashOf(before)),
            };

    /// <summary>Removes the hash from the result of a declaration.</summary>
    public static GroupSettings Forget(GroupSettings declared) => declared with { Properties = declared.Properties.Remove(Property) };

    public static bool IsRepeatedBy(GroupSettings merged) =>
        merged.DeclaredFields is not null && merged.Properties.TryGetValue(Property, out string? hash) && hash == HashOf(merged);

    private static string HashOf(GroupSettings settings)
    {
        V1.GroupSettings declared = GroupSettingsMapping.ToWire(
            settings with
            {
                Topics = [.. settings.Topics.Distinct().Order(StringComparer.Ordinal)],
            }
        );
        foreach (
            FieldDescriptor field in V1
                .GroupSettings.Descriptor.Fields.InFieldNumberOrder()
                .Where(one => !settings.DeclaredFields!.Contains(one.JsonName))
        )
        {
            field.Accessor.Clear(declared);
        }

        return Convert.ToHexString(BitConverter.GetBytes(IdHash.Of([0, .. declared.ToByteArray()]).Low));
    }
}
