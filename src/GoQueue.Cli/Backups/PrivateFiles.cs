using GoQueue.Platform;

namespace GoQueue.Cli.Backups;

/// <summary>Creates the files of archives, which hold the messages of all tenants and so are accessible only to their owner.</summary>
internal static class PrivateFiles
{
    /// <summary>Also creates the missing parents. An existing directory keeps its mode.</summary>
    public static void CreateDirectory(string path)
    {
        if (!Directory.Exists(path) && Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) is { } parent)
        {
            CreateDirectory(parent);
            FilePermissions.CreatePrivateDirectory(path);
        }
    }

    public static FileStream OpenWrite(string path, FileMode mode)
    {
        FileStreamOptions options = new() { Mode = mode, Access = FileAccess.Write };
        options.SetCreateMode(FilePermissions.OwnerOnly);
        return new FileStream(path, options);
    }
}
