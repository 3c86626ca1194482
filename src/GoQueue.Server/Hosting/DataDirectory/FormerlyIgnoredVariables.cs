using System.Net;
using GoQueue.Server.Configuration;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting.DataDirectory;

/// <summary>
/// Releases before 0.4.0 ignored the variables of <see cref="OptionAliases"/>. This check keeps such a variable from moving an upgraded
/// node to another data directory or public address. An empty marker file records that a directory has started with the variables in
/// effect, so that a new node can restart.
/// </summary>
internal static class FormerlyIgnoredVariables
{
    private const string MarkerName = "variables.accepted";

    /// <summary>Returns an error for each variable that would change the directory or a public address of an existing node.</summary>
    public static IEnumerable<string> Check(EffectiveConfiguration values)
    {
        string data = values.Get(OptionCatalog.Data);
        string formerData = FormerText(values, OptionCatalog.Data);
        if (File.Exists(Path.Combine(data, MarkerName)) || !(DataPaths.HoldsNode(data) || DataPaths.HoldsNode(formerData)))
        {
            yield break;
        }

        if (DataPaths.HoldsNode(formerData) && !DataPaths.AreSame(formerData, data))
        {
            yield return Explain(values, OptionCatalog.Data, $"start without its data in {DataPaths.FullPath(formerData)}");
        }

        if (IPAddress.IsLoopback(values.Get(OptionCatalog.Bind)))
        {
            yield break;
        }

        foreach (Option option in (Option[])[OptionCatalog.Bind, OptionCatalog.HttpPort, OptionCatalog.GrpcPort, OptionCatalog.MetricsPort])
        {
            if (option.Differ(FormerText(values, option), values.TextOf(option)))
            {
                yield return Explain(values, option, "open a new port to other machines");
            }
        }
    }

    /// <summary>Call after <see cref="Check"/> has passed and the directory is claimed.</summary>
    public static void Accept(EffectiveConfiguration values, ILogDirectory directory)
    {
        if (OptionCatalog.All.Any(option => IsFromVariable(values.GivenFor(option)[^1])) && !directory.Exists(MarkerName))
        {
            directory.Create(MarkerName).Dispose();
            directory.Sync();
        }
    }

    private static string Explain(EffectiveConfiguration values, Option option, string consequence) =>
        $"{option.Key} = '{values.TextOf(option)}' ({values.SourceOf(option)}): releases before 0.4.0 ignored this variable, so this "
        + $"existing node would now {consequence}. Replace the variable with {option.EnvironmentName}={FormerText(values, option)} "
        + $"to run as before, or with {option.EnvironmentName}={values.TextOf(option)} to confirm the change";

    private static bool IsFromVariable(GivenValue value) => value is { Alias: not null, Source: OptionSource.Environment };

    /// <summary>Earlier releases rejected the aliases in a file, so a node cannot have run with those either.</summary>
    private static string FormerText(EffectiveConfiguration values, Option option) =>
        IsFromVariable(values.GivenFor(option)[^1])
            ? values.GivenFor(option).Last(static value => value.Alias is null).Text
            : values.TextOf(option);
}
