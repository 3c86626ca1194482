using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Platform;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// The bootstrap credential: an admin key in a local file, which this node accepts in addition to the cluster's keys. A user who can read
/// the file is already trusted with the node. The key is generated at first start, or provisioned externally for all nodes.
/// </summary>
internal sealed class AdminKey
{
    /// <summary>The user name shown in logs.</summary>
    private const string User = "admin-key-file";

    private AdminKey(AccessKey stored, string path, bool isNew)
    {
        Stored = stored;
        Path = path;
        IsNew = isNew;
    }

    public AccessKey Stored { get; }

    public string Path { get; }

    /// <summary>Whether the key was generated during this startup.</summary>
    public bool IsNew { get; }

    /// <summary>Whether other local users can access the file and thereby become admins.</summary>
    public bool IsReadByOthers { get; private init; }

    /// <exception cref="StartupException">The file is unusable; the message gives the reason.</exception>
    public static AdminKey Load(string path, TimeProvider time)
    {
        try
        {
            bool isNew = !File.Exists(path) && TryWrite(path, ApiKey.Generate());

            string text = File.ReadAllText(path).Trim(); // with or without a byte order mark
            if (!ApiKey.TryParse(text, out ApiKey? key))
            {
                throw new StartupException(
                    ExitCodes.BadConfiguration,
                    $"{path} (auth.admin-key-file) does not contain an API key (one line that starts with {ApiKey.Prefix}). "
                        + "Delete the file to have a new key created at the next start."
                );
            }

            bool isReadByOthers = FilePermissions.IsWorldAccessible(path);
            return new AdminKey(
                key!.ToStored(User, [AccessRoles.Admin], AccessKey.DefaultTenant, UnixMillis.From(time), UnixMillis.None),
                path,
                isNew
            )
            {
                IsReadByOthers = isReadByOthers,
            };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                ExitCodes.BadConfiguration,
                $"{path} (auth.admin-key-file) cannot be used: {failure.Message}",
                failure
            );
        }
    }

    /// <summary>Creates the file atomically. Returns false if another node that shares the file created it first.</summary>
    private static bool TryWrite(string path, ApiKey key)
    {
        string temporary = $"{path}.{key.Id}.tmp";
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        options.SetCreateMode(FilePermissions.OwnerOnly);
        using (FileStream file = new(temporary, options))
        {
            file.Write(Encoding.ASCII.GetBytes(key.Reveal() + "\n"));
            file.Flush(flushToDisk: true);
        }

        try
        {
            File.Move(temporary, path, overwrite: false);
            return true;
        }
        catch (IOException) when (File.Exists(path))
        {
            File.Delete(temporary);
            return false;
        }
    }
}
