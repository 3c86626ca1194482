using System.Reflection;
using GoQueue.Broker.Backups;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Fails when a field is added to the metadata or the partition state without an entry in <see cref="BackupDecisions"/>.</summary>
public sealed class BackupCoverageTests
{
    private static readonly Assembly[] StateAssemblies = [typeof(MetadataImage).Assembly, typeof(PartitionState).Assembly];

    private static readonly Type[] Roots =
    [
        typeof(MetadataImage),
        .. typeof(PartitionState).Assembly.GetTypes().Where(static type => type.GetInterface("IStatePart") is not null),
    ];

    [Fact]
    public void Every_stored_field_has_a_backup_decision()
    {
        string[] undecided = [.. FieldsToDecide(BackupDecisions.ByField).Except(BackupDecisions.ByField.Keys, StringComparer.Ordinal)];

        Assert.True(
            undecided.Length == 0,
            $"Decide in BackupDecisions.cs what a backup does with: {string.Join(", ", undecided)}. Restore the state (BackupEntries, "
                + "MetadataImport, RestoreRecords) and generate it in RandomState, or name it in BackupOmissions and snapshots.md."
        );
    }

    [Fact]
    public void Every_decision_is_needed()
    {
        foreach (string field in BackupDecisions.ByField.Keys)
        {
            Assert.Contains(
                field,
                FieldsToDecide(BackupDecisions.ByField.Where(other => other.Key != field).ToDictionary(StringComparer.Ordinal))
            );
        }
    }

    [Fact]
    public void Copied_state_contains_no_id_that_a_restore_changes()
    {
        IEnumerable<Type> copied = StateAssemblies.SelectMany(static assembly => assembly.GetTypes()).Where(IsCopied);

        Assert.DoesNotContain(Walk(copied, static _ => true), static field =>
            PartsOf(field.FieldType).Intersect([typeof(TopicId), typeof(TopicPartition), typeof(GroupId), typeof(NodeId)]).Any()
        );
    }

    [Fact]
    public void Every_omission_is_printed_and_documented()
    {
        string page = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "snapshots.md"));

        Assert.Empty(
            BackupDecisions.ByField.Values.Except(
                [BackupDecisions.Restored, BackupDecisions.Derived, .. BackupOmissions.All],
                StringComparer.Ordinal
            )
        );
        Assert.All(BackupOmissions.All, omission => Assert.Contains($"| {omission} |", page, StringComparison.OrdinalIgnoreCase));
    }

    private static IEnumerable<string> FieldsToDecide(IReadOnlyDictionary<string, string> decisions) =>
        Walk(Roots, field => decisions.GetValueOrDefault(BackupDecisions.NameOf(field)) == BackupDecisions.Restored)
            .Where(static field => !IsCopied(field.DeclaringType!))
            .Select(BackupDecisions.NameOf);

    private static bool IsCopied(Type type) => BackupDecisions.CopiedTypes.Contains(type.Name, StringComparer.Ordinal);

    /// <summary>Lists the fields of the roots, and of the state types in the fields that are followed.</summary>
    private static IEnumerable<FieldInfo> Walk(IEnumerable<Type> roots, Func<FieldInfo, bool> follows)
    {
        HashSet<Type> seen = [.. roots];
        Queue<Type> pending = new(seen);
        while (pending.TryDequeue(out Type? type))
        {
            foreach (FieldInfo field in BackupDecisions.FieldsOf(type))
            {
                yield return field;
                foreach (
                    Type part in PartsOf(field.FieldType)
                        .Where(part => follows(field) && !part.IsEnum && StateAssemblies.Contains(part.Assembly) && seen.Add(part))
                )
                {
                    pending.Enqueue(part);
                }
            }
        }
    }

    /// <summary>Unwraps collections, tuples and nullable types.</summary>
    private static IEnumerable<Type> PartsOf(Type type) =>
        type.IsAssignableTo(typeof(IReadOnlyList<PartitionImage>)) ? [typeof(PartitionImage)]
        : type.GetElementType() is { } element ? PartsOf(element)
        : type.GenericTypeArguments.SelectMany(PartsOf).Append(type);
}
