using GoQueue.Consensus.Formation;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting.DataDirectory;

/// <summary>Keeps a <see cref="SpareCopy"/> of the files that a node needs before it can contact the other nodes.</summary>
internal static partial class StartupFiles
{
    /// <summary>Waits for format level 3, because an earlier release would change a file without discarding its copy.</summary>
    public static async Task RepairAsync(ILogDirectory data, IMetadataLog metadata, ILogger log, CancellationToken stopping)
    {
        try
        {
            for (MetadataImage image = metadata.Image; image.Level < FeatureLevel.FileCopies; )
            {
                image = await metadata.WaitForChangeAsync(image.Version, stopping);
            }

            foreach (SpareCopy spare in (SpareCopy[])[DataDirectoryClaim.SpareOf(data), new FormationFile(data).Spare])
            {
                if (spare.Repair() is { } path)
                {
                    Repaired(log, path);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is stopping.
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            NotCopied(log, data.Path, failure.Message);
        }
    }

    [LoggerMessage(1040, LogLevel.Warning, "{Path} was missing or corrupt, and was restored from its second copy: check the disk")]
    private static partial void Repaired(ILogger log, string path);

    [LoggerMessage(1041, LogLevel.Warning, "The node's identity in {Path} cannot be copied: {Problem}. The next start tries again")]
    private static partial void NotCopied(ILogger log, string path, string problem);
}
