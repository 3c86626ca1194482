using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>Describes and changes the configs of a group. The configs are group settings, so setting one creates a missing group.</summary>
internal static class GroupConfigApi
{
    /// <summary>Kafka's resource type for groups in config requests.</summary>
    public const byte ResourceType = 32;

    private const byte SetForGroup = 8;

    /// <summary>Begins the name of the property that marks a config as set although it has the default value.</summary>
    private const string ExplicitPrefix = "explicit.";

    public static GroupSettings? SettingsOf(IKafkaBroker broker, string group) =>
        broker.Image.TryGetGroup(group, out GroupImage? image) ? image.Settings : null;

    /// <summary>Creates a missing group with Kafka's defaults. Below format level 2, the first join creates it with the native defaults.</summary>
    public static async ValueTask<Error> CreateShareGroupAsync(IKafkaBroker broker, string group, CancellationToken cancellationToken) =>
        broker.Image.Level < FeatureLevel.DeclaredGroups
            ? default
            : await CreateAsync(broker, group, GroupType.Shared, GroupConfig.ShareDefaults, cancellationToken);

    public static DescribeConfigsResponse.Resource Describe(
        DescribeConfigsRequest.Resource requested,
        IKafkaBroker broker,
        ClientNames names
    )
    {
        KafkaError error = requested.Name.Length == 0 ? KafkaError.InvalidRequest : KafkaError.None;
        string group = string.Empty;
        error =
            error == KafkaError.None ? names.Group(requested.Name, AccessActions.Describe, AclOperation.DescribeConfigs, out group) : error;
        GroupImage? image = error == KafkaError.None && broker.Image.TryGetGroup(group, out GroupImage? found) ? found : null;
        return new DescribeConfigsResponse.Resource
        {
            Error = error,
            Kind = ResourceType,
            Name = requested.Name,
            Configs =
            [
                .. from config in GroupConfig.All
                where error == KafkaError.None && (requested.Keys is not { Length: > 0 } || requested.Keys.Contains(config.Name))
                let value = ValueOf(config, image)
                select new DescribeConfigsResponse.Config
                {
                    Name = config.Name,
                    Value = value,
                    Source =
                        value == config.Default && image?.Settings?.Properties.ContainsKey(ExplicitPrefix + config.Name) != true
                            ? DescribeConfigsRequest.Unset
                            : SetForGroup,
                    Type = config.Type,
                },
            ],
        };
    }

    /// <param name="replacesAll">Whether omitted configs return to their defaults.</param>
    public static async ValueTask<(KafkaError Error, string? Why)> AlterAsync(
        string name,
        ConfigChange[] changes,
        bool replacesAll,
        bool isDryRun,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        if (name.Length == 0 || changes.DistinctBy(static change => change.Name, StringComparer.Ordinal).Count() < changes.Length)
        {
            return (KafkaError.InvalidRequest, "the group id is empty, or a config appears more than once");
        }

        KafkaError denied = names.Group(name, AccessActions.Alter, AclOperation.AlterConfigs, out string group);
        denied = denied == KafkaError.None ? await names.AuthorizeTopicsOfAsync(group, cancellationToken) : denied;
        if (denied != KafkaError.None)
        {
            return (denied, null);
        }

        bool exists = broker.Image.TryGetGroup(group, out GroupImage? image);
        ConfigChange[] set = Array.FindAll(changes, static change => change.Operation != ConfigChange.Unset);
        GroupType type = image?.Type
            ?? (Array.Exists(set, static change => Find(change)?.AppliesTo == GroupType.Shared) ? GroupType.Shared : GroupType.Exclusive);
        if (replacesAll)
        {
            changes = [.. GroupConfig.All.Select(static config => new ConfigChange(config.Name, ConfigChange.Unset, null)), .. changes];
        }

        GroupSettings current = image?.Settings ?? (!exists && type == GroupType.Shared ? GroupConfig.ShareDefaults : GroupSettings.Empty);
        if (Apply(changes, current, type).TryGet(out GroupSettings? changed, out Error error) && !isDryRun)
        {
            error =
                set.Length > 0
                    ? await CreateAsync(broker, group, type, changed, cancellationToken)
                    : (await names.Latest.FindGroupAsync(group, cancellationToken)).Error;
            error = error.Code == ErrorCode.None ? await StoreAsync(broker, group, changes, cancellationToken) : error;
        }

        return error.Code == ErrorCode.None || (error.Code == ErrorCode.UnknownGroup && set.Length == 0)
            ? default
            : (error.Code.ToAdminError(), error.WithoutPaths().Detail);
    }

    private static async ValueTask<Error> StoreAsync(
        IKafkaBroker broker,
        string group,
        ConfigChange[] changes,
        CancellationToken cancellationToken
    )
    {
        if (!(await broker.Groups.DescribeMembersAsync(group, cancellationToken)).TryGet(out GroupDescription? known, out Error error))
        {
            return error;
        }

        Error invalid = default;
        DeclareGroupRequest request = new(group, DeclareMode.Alter, stored =>
            Apply(changes, stored, known.Type).TryGet(out GroupSettings? changed, out invalid) ? changed : stored
        )
        {
            Type = known.Type,
        };
        return await broker.GroupAdmin.DeclareAsync(request, cancellationToken) is { IsOk: false } failed ? failed.Error : invalid;
    }

    private static async ValueTask<Error> CreateAsync(
        IKafkaBroker broker,
        string group,
        GroupType type,
        GroupSettings settings,
        CancellationToken cancellationToken
    )
    {
        if (broker.Image.TryGetGroup(group, out _))
        {
            return default;
        }

        DeclareGroupRequest request = new(group, DeclareMode.Create, _ => settings)
        {
            Type = type,
            Start = GroupConfig.LookBack(settings) == TimeSpan.Zero ? GroupStart.Latest : GroupStart.Earliest,
        };
        Error error = (await broker.GroupAdmin.DeclareAsync(request, cancellationToken)).Error;
        return error.Code == ErrorCode.GroupAlreadyExists ? default : error;
    }

    private static Result<GroupSettings> Apply(ConfigChange[] changes, GroupSettings settings, GroupType type)
    {
        foreach (ConfigChange change in changes)
        {
            if (Find(change) is not { } config)
            {
                return Invalid(
                    $"unknown group config {change.Name}; use {string.Join(", ", GroupConfig.All.Select(static one => one.Name))}"
                );
            }

            string? value = change.Operation switch
            {
                ConfigChange.Set => change.Value?.Trim(),
                ConfigChange.Unset => config.Default,
                _ => null,
            };
            if (value is null || config.Write(settings, value) is not { } changed)
            {
                return Invalid($"{config.Name} must be set to {config.Expected}");
            }

            if (config.AppliesTo != type && value != config.Default)
            {
                return Invalid($"{config.Name} does not apply to a {(type == GroupType.Shared ? "share" : "consumer")} group");
            }

            settings = config.AppliesTo == type ? changed : settings;
            string mark = ExplicitPrefix + config.Name;
            bool isMarked = change.Operation == ConfigChange.Set && value == config.Default;
            settings = settings with
            {
                Properties = isMarked ? settings.Properties.SetItem(mark, "true") : settings.Properties.Remove(mark),
            };
        }

        // Kafka keeps group configs indefinitely, so a configured group must not expire.
        return GroupConfig.SessionMillis(settings, type) > GroupConfig.HeartbeatMillis(settings, type)
            ? settings with
            {
                ExpiresWhenIdle = false,
            }
            : Invalid("the session timeout must be greater than the heartbeat interval");
    }

    private static string ValueOf(GroupConfig config, GroupImage? group) =>
        group is null || group.Type != config.AppliesTo
            ? config.Default
            : config.Read(group.Settings ?? GroupSettings.Empty)
                ?? (config == GroupConfig.OffsetReset && group.Start == GroupStart.Earliest ? "earliest" : config.Default);

    private static GroupConfig? Find(ConfigChange change) => GroupConfig.All.FirstOrDefault(config => config.Name == change.Name);

    private static Error Invalid(string detail) => new(ErrorCode.InvalidConfiguration, detail);
}
