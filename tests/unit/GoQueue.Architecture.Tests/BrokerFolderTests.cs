using System.Text.RegularExpressions;
using GoQueue.Architecture.Tests.Reading;

namespace GoQueue.Architecture.Tests;

public sealed class BrokerFolderTests
{
    private const string Project = "src/GoQueue.Broker";

    [Fact]
    public void No_folder_both_uses_delivery_and_is_used_by_it()
    {
        ILookup<string, string> files = Repository.CSharp(Project).ToLookup(static file => file.Split('/')[2], StringComparer.Ordinal);
        Assert.NotEmpty(files["Delivery"]);

        Check.None(
            from folder in files
            where folder.Key != "Delivery" && files["Delivery"].Any(file => Uses(file, folder.Key))
            from file in folder
            where Uses(file, "Delivery")
            select $"{file} uses Delivery, which uses {folder.Key}"
        );
    }

    [Fact]
    public void A_folder_uses_only_its_own_layer_and_the_lower_ones()
    {
        IEnumerable<string> upward =
            from used in Folders().Append("BrokerNode.cs").Append("BrokerApi.cs")
            let reference = new Regex(PatternOf(used))
            from file in Repository.CSharp(Project)
            let user = file.Split('/')[2]
            where LayerOf(user) != "top" && LayerOf(used) != "base" && LayerOf(used) != LayerOf(user)
            where reference.IsMatch(Repository.Read(file))
            select $"{user} uses {used}";

        // The root files collect the options and metrics of all features.
        Assert.Equal(
            [
                "BrokerEnvironment.cs uses Backups",
                "BrokerMetrics.cs uses Delivery",
                "BrokerMetrics.cs uses Monitoring",
                "BrokerOptions.cs uses Groups",
            ],
            upward.Order(StringComparer.Ordinal)
        );
    }

    /// <summary>Remove a pair after a clean-up, and never add one.</summary>
    [Fact]
    public void Only_the_listed_pairs_of_folders_use_each_other()
    {
        HashSet<(string User, string Used)> uses =
        [
            .. from used in Folders()
            let reference = new Regex(PatternOf(used))
            from file in Repository.CSharp(Project)
            where reference.IsMatch(Repository.Read(file))
            select (file.Split('/')[2], used),
        ];

        Assert.Equal(
            ["Controller and Health", "Journaling and PartitionLoops", "PartitionLoops and Replication", "PartitionLoops and Tiering"],
            uses.Where(use => string.CompareOrdinal(use.User, use.Used) < 0 && uses.Contains((use.Used, use.User)))
                .Select(static use => $"{use.User} and {use.Used}")
                .Order(StringComparer.Ordinal)
        );
    }

    /// <summary>
    /// A class gets the lock from a property named Gate or as a parameter. Remove a class after a clean-up, and never add one.
    /// </summary>
    [Fact]
    public void Only_the_listed_classes_hold_the_delivery_lock() =>
        Assert.Equal(
            [
                "DeliveryLimiter",
                "DeliveryMemory",
                "DeliveryState",
                "DurableState",
                "GroupDelivery",
                "GroupInspection",
                "LaneSelector",
                "LeaseGranter",
                "MemberCommit",
                "MessageSelector",
                "MessageTransitions",
                "PendingChanges", // only checks that its caller holds the lock
                "ReadinessWatch",
                "ReceiveAttempts",
                "RetentionClaims",
                "UniqueRunOrder",
                "WaitingMessageReview",
            ],
            Repository
                .CSharp(Project)
                .Where(static file => Regex.IsMatch(Repository.Read(file), @"\bGate\b|[(,]\s*Lock \w+"))
                .Select(Path.GetFileNameWithoutExtension)
                .Where(static name => name != "ConsumerLeases") // its stripes have their own locks
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void The_readme_lists_exactly_the_existing_folders()
    {
        MatchCollection listed = Regex.Matches(Repository.Read($"{Project}/README.md"), @"(?m)^(?:- |## .*\()`(\w+)/`");

        Assert.Equal(
            Folders().Order(StringComparer.Ordinal),
            listed.Select(static one => one.Groups[1].Value).Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("Settling")]
    [InlineData("Actions")]
    public void The_code_that_appends_neither_takes_the_gate_nor_sleeps(string folder)
    {
        string[] files = [.. Repository.CSharp($"{Project}/Delivery/{folder}")];
        Assert.NotEmpty(files);

        Check.None(files.Where(static file => Regex.IsMatch(Repository.Read(file), @"\.Gate\b|Task\.Delay")));
    }

    private static IEnumerable<string> Folders() =>
        Repository
            .CSharp(Project)
            .Select(static file => file.Split('/'))
            .Where(static path => path.Length > 3)
            .Select(static path => path[2])
            .Distinct();

    /// <summary>A folder can also be named relative to the project's namespace.</summary>
    private static string PatternOf(string used) =>
        used.EndsWith(".cs", StringComparison.Ordinal)
            ? $@"(?m)^[^/\n]*\b{used[..^3]}\b"
            : $@"GoQueue\.Broker\.{used}[;.]|(?<![\w.]){used}\.(\w+\.)?({string.Join('|', Repository.CSharp($"{Project}/{used}").Select(Path.GetFileNameWithoutExtension))})\b";

    private static string LayerOf(string folder) =>
        folder switch
        {
            "Composition" or "Monitoring" or "Planning" or "BrokerNode.cs" or "BrokerApi.cs" => "top",
            "Backups" => "backups",
            "Delivery" or "Jobs" or "Groups" or "Positions" or "Purging" or "Redriving" => "groups",
            _ => "base",
        };

    private static bool Uses(string file, string folder) =>
        Repository.Read(file) is var text
        && (
            text.Contains($"GoQueue.Broker.{folder};", StringComparison.Ordinal)
            || text.Contains($"GoQueue.Broker.{folder}.", StringComparison.Ordinal)
        );
}
