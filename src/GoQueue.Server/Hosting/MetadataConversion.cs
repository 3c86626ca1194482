using GoQueue.Consensus;
using GoQueue.Consensus.Formation;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Switches a stopped node's metadata to another Raft engine. Both engines store votes, entries and snapshots in the same files, so only
/// the genesis file is replaced.
/// </summary>
internal static class MetadataConversion
{
    /// <returns>A one-sentence description of the result.</returns>
    /// <exception cref="StartupException">Nothing was changed; the message says why and what to do.</exception>
    public static string Run(string dataDirectory, string engine)
    {
        string name = engine.Trim().ToLowerInvariant();
        MetadataEngine[] engines = Enum.GetValues<MetadataEngine>();
        int wanted = Array.FindIndex(engines, each => OptionCatalog.NameOf(each) == name);
        if (wanted < 0)
        {
            throw Refused(
                ExitCodes.BadConfiguration,
                $"'{engine}' is not a metadata engine; the engines are {string.Join(", ", engines.Select(OptionCatalog.NameOf))}"
            );
        }

        string path = Path.GetFullPath(dataDirectory);
        if (!File.Exists(Path.Combine(path, DataDirectoryClaim.LockName)))
        {
            throw Refused(
                ExitCodes.DataDirectoryRefused,
                $"{path} is not a node's data directory; give the directory of the node's --data option"
            );
        }

        try
        {
            PhysicalLogDirectory directory = new(path);
            using IDisposable held = directory.Lock(DataDirectoryClaim.LockName);
            return Convert(new FormationFile(directory), path, engines[wanted]);
        }
        catch (DirectoryInUseException)
        {
            throw Refused(ExitCodes.DataDirectoryRefused, $"a running node is using {path}; stop all nodes of the cluster first");
        }
        catch (MetadataLogUnusableException damaged)
        {
            throw Refused(ExitCodes.DataDirectoryRefused, damaged.Message);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Refused(ExitCodes.DataDirectoryRefused, $"cannot modify {path}: {failure.Message}");
        }
    }

    private static string Convert(FormationFile file, string path, MetadataEngine to)
    {
        if (file.Load() is not { IsDecided: true } record)
        {
            throw Refused(
                ExitCodes.DataDirectoryRefused,
                $"no cluster has formed in {path} yet. Start the node with "
                    + $"metadata.engine={OptionCatalog.NameOf(to)}. If the data is from the first release, start and stop the node once, "
                    + "then convert it."
            );
        }

        if (record.Genesis.Engine == to)
        {
            return $"{path} already uses the engine {OptionCatalog.NameOf(to)}";
        }

        string from = OptionCatalog.NameOf(record.Genesis.Engine);
        file.Save(record with { Genesis = record.Genesis with { Engine = to } });
        return $"{path}: changed the metadata engine from {from} to {OptionCatalog.NameOf(to)}. "
            + $"Convert every node of cluster {record.Genesis.ClusterId} before you start any of them. "
            + $"If metadata.engine is configured, set it to {OptionCatalog.NameOf(to)}.";
    }

    private static StartupException Refused(int exitCode, string message) => new(exitCode, message);
}
