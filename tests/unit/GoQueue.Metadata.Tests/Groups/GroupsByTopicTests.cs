using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class GroupsByTopicTests
{
    private static readonly string[] Topics = ["a", "ab", "a.b", "b", "a.dlq", "ab.dlq", "acme/a", "acme/ab", "acme/a.dlq"];
    private static readonly string[] Texts =
    [
        .. Topics,
        "*",
        "a*",
        "*b",
        "a*b",
        "ab*",
        "*.dlq",
        "a*.dlq",
        "acme/*",
        "acme/a*",
        "acme/*.dlq",
        "x*",
    ];

    [Fact]
    public void The_index_agrees_with_a_scan_after_every_change()
    {
        Random random = new(92);
        MetadataImage image = MetadataImage.Empty;
        for (int version = 1; version <= 1000; version++)
        {
            string name = $"g{random.Next(8)}";
            image.TryGetGroup(name, out GroupImage? before);
            GroupImage after = new()
            {
                Id = before?.Id ?? new GroupId(Guid.NewGuid()),
                Name = name,
                Type = GroupType.Shared,
                Created = default,
                LastUsed = default,
                Version = version,
                Settings =
                    random.Next(3) == 0 ? before?.Settings : new() { Topics = Some(), DeadLetterTopic = random.GetItems(Topics, 1)[0] },
                Members = random.Next(3) == 0 ? before?.Members ?? [] : [.. Enumerable.Range(0, random.Next(3)).Select(_ => Member())],
            };
            GroupRegistry groups = image.GroupRegistry;
            image = image with
            {
                GroupRegistry =
                    before is null ? groups.Add(after)
                    : random.Next(5) == 0 ? groups.Remove(before)
                    : groups.Replace(after),
            };

            Assert.Equal(image.Groups.Where(static one => one.Settings is not { Topics.Count: > 0 }), image.GroupsWithoutTopics);
            foreach (string topic in Topics)
            {
                Assert.Equal(
                    image.Groups.Where(one => one.Declares(topic) || one.Members.Any(member => member.Reads(topic))),
                    image.SubscribersOf(topic)
                );
                Assert.Equal(image.Groups.Where(one => one.Settings?.DeadLetterTopic == topic), image.GroupsDeadLetteringTo(topic));
            }
        }

        string[] Some() => random.GetItems(Texts, random.Next(3));

        MemberImage Member() =>
            new()
            {
                Id = default,
                JoinId = default,
                ClientHost = "",
                SessionTimeout = default,
                Topics = Some(),
                ExcludedTopics = random.GetItems(Topics, random.Next(2)),
            };
    }
}
