using System.Text;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>Decides whether each dead-lettered message is redriven, and to which topic. Planning and execution share this logic.</summary>
/// <param name="mayGoTo">Returns whether a topic name is a permitted target.</param>
internal sealed class LetterSorter(ITopicRequests topics, TopicImage letters, RedriveChoice choice, Func<string, bool> mayGoTo)
{
    private const int MaxTargets = 100;

    private readonly HashSet<LetterPlace>? only = choice.Letters?.ToHashSet();
    private readonly byte[]? key = choice.Key is null ? null : Encoding.UTF8.GetBytes(choice.Key);
    private readonly Dictionary<string, TopicImage?> targets = new(StringComparer.Ordinal);

    /// <summary>The number of selected messages per target topic.</summary>
    public Dictionary<string, long> Counts { get; } = new(StringComparer.Ordinal);

    public long Found => Counts.Values.Sum();

    public long Left { get; private set; }

    public long TooOften { get; private set; }

    public void Count(in Record letter, PartitionIndex partition)
    {
        LetterFate fate = Sort(letter, partition, out TopicImage? to);
        if (to is not null)
        {
            Counts[to.Name] = Counts.GetValueOrDefault(to.Name) + 1;
        }

        Left += fate == LetterFate.Left ? 1 : 0;
        TooOften += fate == LetterFate.TooOften ? 1 : 0;
    }

    /// <param name="to">The target topic; null if the message is not redriven.</param>
    public LetterFate Sort(in Record letter, PartitionIndex partition, out TopicImage? to)
    {
        to = null;
        if (choice.Ends is { } ends && letter.Offset.Value >= ends[partition.Value])
        {
            return LetterFate.New;
        }

        LetterHeaders said = LetterHeaders.Of(letter);
        if (!IsAsked(letter, partition, said) || TargetOf(said) is not { } target)
        {
            return LetterFate.Left;
        }

        if (said.Redrives >= choice.MaxRedrives && !choice.IsDiscard)
        {
            return LetterFate.TooOften;
        }

        to = target;
        return LetterFate.Sent;
    }

    private bool IsAsked(in Record letter, PartitionIndex partition, in LetterHeaders said) =>
        (choice.Reason is null || LetterScan.Shorten(said.Reason) == choice.Reason)
        && (choice.ReasonPart is null || said.Reason.Contains(choice.ReasonPart, StringComparison.OrdinalIgnoreCase))
        && (choice.Group is null || said.Group == choice.Group)
        && (key is null || (!letter.KeyIsNull && letter.Key.SequenceEqual(key)))
        && only?.Contains(new LetterPlace(partition.Value, letter.Offset.Value)) != false;

    private TopicImage? TargetOf(in LetterHeaders said)
    {
        if (choice.IsDiscard)
        {
            return letters; // discarded messages have no other target
        }

        if ((choice.To ?? said.Source) is not { } name)
        {
            return null;
        }

        if (choice.To is null && TenantName.Of(name) is null && TenantName.Of(letters.Name) is { } tenant)
        {
            name = TenantName.PrefixOf(tenant) + name; // the source header omits the tenant prefix
        }

        if (choice.To is null && TenantName.Of(name) != TenantName.Of(letters.Name))
        {
            return null; // a publisher can forge the source header, and an administrator's redrive may write to every tenant
        }

        if (!targets.TryGetValue(name, out TopicImage? target) && targets.Count < MaxTargets)
        {
            target = mayGoTo(name) && topics.Describe(name).TryGet(out TopicImage? known, out _) ? known : null;
            targets.Add(name, target);
        }

        return target;
    }
}

/// <summary>The redrive decision for a dead-lettered message.</summary>
internal enum LetterFate
{
    Sent,

    /// <summary>Skipped: it arrived after the plan was created.</summary>
    New,

    /// <summary>Skipped: it does not match the filter or has no valid target.</summary>
    Left,

    /// <summary>Skipped: it has reached the redrive limit.</summary>
    TooOften,
}
