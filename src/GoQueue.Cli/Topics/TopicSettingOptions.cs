using System.CommandLine;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>
/// The settings of a topic as options, for create and alter, and as <c>--config key=value</c> with the names that the REST interface uses.
/// </summary>
internal sealed class TopicSettingOptions
{
    private readonly (Option Option, TopicSetting.OptionReader Read)[] options =
    [
        .. TopicSettingTable.All.Select(static setting => setting.CreateOption()),
    ];

    private readonly Option<string[]> config = OptionOf.Texts(
        "--config",
        [],
        "Setting by name, such as retentionMs=60000 or cleanup.policy=compact.",
        "KEY=VALUE"
    );

    public void AddTo(Command command)
    {
        foreach ((Option option, _) in options)
        {
            command.Options.Add(option);
        }

        command.Options.Add(config);
    }

    /// <summary>What was given; everything else is null. An option wins over the same setting in --config.</summary>
    public TopicConfiguration Read(Session session) =>
        options.Aggregate(TopicSettingText.Parse(session.Get(config) ?? []), (settings, option) => option.Read(settings, session));
}
