using GoQueue.Server.Configuration;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting.DataDirectory;

/// <summary>
/// Release 0.4.0 and earlier kept the dash of <c>${NAME:-default}</c>, and let the container image override the file. This check keeps the
/// corrected meaning from silently changing an existing node. An empty marker file records that a directory has started with that meaning.
/// </summary>
internal static class FormerlyMisreadValues
{
    private const string MarkerName = "defaults.accepted";

    /// <summary>Returns an error for each option that an existing node has used with another value.</summary>
    public static IEnumerable<string> Check(EffectiveConfiguration values)
    {
        string data = values.Get(OptionCatalog.Data);
        IReadOnlyList<GivenValue> given = values.GivenFor(OptionCatalog.Data);
        bool wasOverridden = given is [_, { Source: OptionSource.Image }, .., { Source: OptionSource.File }];
        string formerData = wasOverridden ? given[1].Text : given[^1].FormerText ?? data;
        if (DataPaths.HoldsNode(formerData) && !DataPaths.AreSame(formerData, data))
        {
            string cause = wasOverridden ? "ignored this key in the container image" : $"read this value as '{formerData}'";
            yield return $"data = '{data}' ({given[^1].Source}): release 0.4.0 and earlier {cause}, so the data of this node is in "
                + $"{Path.GetFullPath(formerData)}. Move the contents of that directory to {Path.GetFullPath(data)}, or set "
                + $"{OptionCatalog.Data.EnvironmentName} to the directory that the node should use";
        }

        if ((DataPaths.HoldsNode(data) || DataPaths.HoldsNode(formerData)) && !File.Exists(Path.Combine(data, MarkerName)))
        {
            foreach ((Option option, GivenValue value) in FindChanged(values))
            {
                yield return $"{option.Key} = '{value.Text}' ({value.Source}): release 0.4.0 and earlier read this value as "
                    + $"'{value.FormerText}', and this node has run with it. Set {option.EnvironmentName} to the value that the node should "
                    + "use, or write that value in the file";
            }
        }
    }

    /// <summary>Call after <see cref="Check"/> has passed and the directory is claimed.</summary>
    public static void Accept(EffectiveConfiguration values, ILogDirectory directory)
    {
        if (FindChanged(values).Any() && !directory.Exists(MarkerName))
        {
            directory.Create(MarkerName).Dispose();
            directory.Sync();
        }
    }

    /// <summary>Omits a former value that was invalid, because no node has started with it.</summary>
    private static IEnumerable<(Option, GivenValue)> FindChanged(EffectiveConfiguration values) =>
        from option in OptionCatalog.All
        let value = values.GivenFor(option)[^1]
        where option != OptionCatalog.Data && values.GivenFor(option) is not [_, { Source: OptionSource.Image }, ..]
        where value.FormerText is { } former && option.Differ(former, value.Text)
        select (option, value);
}
